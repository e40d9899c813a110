// Who is signed in, and what the user may administer.

import { Topic } from "../lib/topic.js";
import { commonHeaders, get, post, request, unauthorized, unless } from "./http.js";

/** @import { Session } from "./types.js" */

export const sessionChanged = new Topic();

/** @type {Session | undefined} */
export let session;

/** Whether the last session ended without the user signing out. */
export let expired = false;

/** @param {Session | undefined} next */
function adopt(next) {
  expired = !next && (expired || Boolean(session));
  session = next;
  commonHeaders["X-Drumlin-Csrf"] = next?.csrf_token ?? "none";
  sessionChanged.publish();
}

unauthorized.subscribe(() => adopt(undefined));

export async function refreshSession() {
  adopt(await unless(get("/v1/session"), 401));
}

/**
 * @param {string} accessKey
 * @param {string} secretKey
 */
export async function signIn(accessKey, secretKey) {
  adopt(await post("/v1/session", { json: { access_key: accessKey, secret_key: secretKey } }));
}

export async function signOut() {
  await unless(request("DELETE", "/v1/session"), 401);
  // A new page forgets all that this user has seen, and stops the uploads.
  location.replace(location.pathname);
}

/** @param {string} action an administrative action without its prefix, such as "ViewStatus" */
export const may = (action) => session?.admin.includes(`admin:${action}`) ?? false;
