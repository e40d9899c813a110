// What the signed-in user may do, so that pages offer only that. This is advice: the server still
// judges each request, and in doubt an action is offered.

import { get, unless } from "./http.js";

/**
 * Actions are named as in policies, without "s3:", such as "PutObject" or "ListBucketVersions".
 * @typedef {object} Rights
 * @property {(action: string) => boolean} may on the bucket, and on the object or on some object
 *   directly in the folder. "ListBucket" and "ListBucketVersions" are judged for exactly this folder.
 * @property {(action: string) => boolean} mayBelow on some object in the folder, at any depth: for
 *   actions on whole subfolders
 * @property {string[]} prefixes empty if the user may list the folder. Otherwise the topmost
 *   folders inside it that the user may list, as whole prefixes such as "home/alice/". A page goes
 *   straight to a single one, and shows several as folders.
 */

/**
 * The rights in a bucket, in one of its folders (`prefix`), or on one object (`key`).
 * If the server cannot tell, as for a missing bucket, everything is offered, so that the page's own
 * requests show the cause.
 * @param {{ bucket: string, prefix?: string, key?: string }} target
 * @returns {Promise<Rights>}
 */
export async function getRights({ bucket, prefix, key }) {
  const query = key === undefined ? { bucket, prefix } : { bucket, key };
  /** @type {{ actions: string[], actions_below: string[], prefixes: string[] } | undefined} */
  const found = await unless(get("/v1/rights", query), 404);
  return {
    may: (action) => found?.actions.includes(`s3:${action}`) ?? true,
    mayBelow: (action) => found?.actions_below.includes(`s3:${action}`) ?? true,
    prefixes: found?.prefixes ?? [],
  };
}

/**
 * The rights that concern no single bucket. `actions` may have "s3:CreateBucket" and
 * "kv:CreateNamespace". `buckets` are those that the user's policies name and in which it may list
 * something: S3's list leaves out a bucket whose user is limited to a prefix.
 * @returns {Promise<{ actions: string[], buckets: string[] }>}
 */
export const getGeneralRights = () => get("/v1/rights");
