// What the signed-in user may do, so that pages offer only that. This is advice: the server still
// judges each request, and in doubt an action is offered.

import { get, unless } from "./http.js";

/**
 * Actions are named as in policies, without "s3:" or "kv:", such as "PutObject".
 * @typedef {object} Rights
 * @property {(action: string) => boolean} may on the bucket, and on the object or on some object
 *   directly in the folder. "ListBucket" and "ListBucketVersions" are judged for just this one.
 * @property {(action: string) => boolean} mayBelow on some object in the folder, at any depth: for
 *   actions on whole subfolders
 * @property {string[]} prefixes empty if the user may list the folder. Otherwise the topmost
 *   folders inside it that the user may list, as whole prefixes such as "home/alice/". A page goes
 *   straight to a single one, and shows several as folders.
 * @property {string[]} webhooks and brokers, to which the user may have the bucket send its events
 * @property {boolean} [encryptsByDefault] whether buckets without a setting are encrypted; unknown
 *   unless the user may read this bucket's
 */

/**
 * The rights in a bucket or namespace, in one of its folders (`prefix`), or on one object (`key`).
 * If the server cannot tell, as for a missing bucket, everything is offered, so that the page's own
 * requests show the cause.
 * @param {{ bucket?: string, namespace?: string, prefix?: string, key?: string }} target
 * @returns {Promise<Rights>}
 */
export async function getRights({ bucket, namespace, prefix, key }) {
  const query = { bucket, namespace, ...(key === undefined ? { prefix } : { key }) };
  const service = bucket === undefined ? "kv" : "s3";
  /**
   * @type {{ actions?: string[], actions_below?: string[], prefixes?: string[],
   *   webhooks?: string[], encrypts_by_default?: boolean } | undefined}
   */
  const found = await unless(get("/v1/rights", query), 400, 404);
  return {
    may: (action) => found?.actions?.includes(`${service}:${action}`) ?? true,
    mayBelow: (action) => found?.actions_below?.includes(`${service}:${action}`) ?? true,
    prefixes: found?.prefixes ?? [],
    webhooks: found?.webhooks ?? [],
    encryptsByDefault: found?.encrypts_by_default,
  };
}

/**
 * The rights that concern no single bucket. `actions` may have "s3:CreateBucket" and
 * "kv:CreateNamespace". `buckets` are those that the user's policies name and in which it may list
 * something: S3's list leaves out a bucket whose user is limited to a prefix.
 * @returns {Promise<{ actions: string[], buckets: string[] }>}
 */
export const getGeneralRights = async () => await unless(get("/v1/rights"), 404)
  // Behind a load balancer, a node of an earlier release may answer.
  ?? { actions: ["s3:CreateBucket", "kv:CreateNamespace"], buckets: [] };
