// The settings of a bucket.

import { unless } from "../../api/http.js";
import { getRights } from "../../api/rights.js";
import { getVersioning, keyOf, s3, s3Url, setVersioning } from "../../api/s3.js";
import { may as mayAdminister } from "../../api/session.js";
import { h } from "../../lib/dom.js";
import { date } from "../../lib/format.js";
import { href, navigate } from "../../lib/router.js";
import { findAll, textOf } from "../../lib/xml.js";
import { confirmDialog } from "../../ui/dialog.js";
import { badge, body, button, card, columns, empty, muted, row, stack } from "../../ui/elements.js";
import { load } from "../../ui/load.js";
import { PAGE_SIZE, table } from "../../ui/table.js";
import { act } from "../../ui/toast.js";
import { quotaCard } from "../people/quota.js";
import { corsCard } from "../settings/cors.js";
import { encryptionCard } from "../settings/encryption.js";
import { lifecycleCard } from "../settings/lifecycle.js";
import { notificationsCard } from "../settings/notifications.js";
import { policyCard, publicReadingCard } from "../settings/policy.js";
import { replicationCard } from "../settings/replication.js";
import { bucketLockCard } from "./locks.js";
import { tagsCard } from "./tags.js";

/** Each brings a card or a button to the page. */
const SHOWN_FOR = [
  "GetBucketPolicy", "GetEncryptionConfiguration", "GetBucketVersioning",
  "GetBucketObjectLockConfiguration", "GetBucketTagging", "GetLifecycleConfiguration",
  "GetReplicationConfiguration", "GetBucketCORS", "GetBucketNotification",
  "ListBucketMultipartUploads", "DeleteBucket",
];

/** @param {import("../../api/rights.js").Rights} rights in a bucket */
export const offersSettings = ({ may }) => SHOWN_FOR.some(may) || mayAdminister("ViewUsage");

/**
 * @param {string} bucket
 * @param {boolean} editable
 */
function versioningCard(bucket, editable) {
  return card({ title: "Versioning", about: "Keeps overwritten and deleted objects." },
    load(() => getVersioning(bucket), (status) => {
      const on = status === "Enabled";
      const toggle = () => act(() => setVersioning(bucket, on ? "Suspended" : "Enabled"),
        on ? "Versioning suspended." : "Versioning turned on.");
      return body(h("div.spread",
        on ? badge("On", "good") : badge(status || "Off"),
        editable
          && button(on ? "Suspend" : "Turn on", toggle, { kind: "small", about: "versioning" })));
    }));
}

/**
 * @param {string} bucket
 * @param {boolean} editable
 */
function uploadsCard(bucket, editable) {
  const fetch = async () => {
    const query = { uploads: "", "max-uploads": PAGE_SIZE, "encoding-type": "url" };
    return findAll(await s3("GET", s3Url({ bucket }, query)), "Upload").map((upload) => ({
      key: keyOf(upload, "Key"),
      uploadId: textOf(upload, "UploadId"),
      started: textOf(upload, "Initiated"),
    }));
  };
  /** @param {{ key: string, uploadId: string }} upload */
  const discard = ({ key, uploadId }) => confirmDialog({
    title: "Discard upload",
    text: `Discard the parts of "${key}"? If a client is still sending them, its upload fails.`,
    action: "Discard",
    done: "Upload discarded.",
    run: () => s3("DELETE", s3Url({ bucket, key }, { uploadId })),
  });
  return card({ title: "Unfinished uploads", about: "Their parts take space and count as usage." },
    load(fetch, (uploads) => (uploads.length === 0 ? body(muted("None.")) : [
      table("Unfinished uploads", uploads, ({ uploadId }) => uploadId, [
        ["Key", ({ key }) => h("span.name", key), "main"],
        ["Started", ({ started }) => date(started), "minor"],
        ["Actions", (upload) => editable && row(button("Discard", () => discard(upload),
          { kind: "small", about: upload.key })), "actions"],
      ]),
      uploads.length === PAGE_SIZE && body(muted(`Only the first ${PAGE_SIZE} are shown.`)),
    ])));
}

/** @param {string} bucket */
export function bucketSettings(bucket) {
  const remove = () => confirmDialog({
    title: "Delete bucket",
    text: `Delete "${bucket}" and its settings? It must have no objects or versions.`,
    done: "Bucket deleted.",
    run: () => s3("DELETE", s3Url({ bucket })).then(() => () => navigate(href(["buckets"]))),
  });
  // Without this, a missing bucket would look like one with nothing set.
  const check = () => unless(s3("GET", s3Url({ bucket }, { location: "" })), 403);
  const fetch = () => Promise.all([getRights({ bucket }), check()]);
  return load(fetch, ([rights]) => {
    const { may, mayBelow, webhooks, encryptsByDefault } = rights;
    if (!offersSettings(rights)) {
      return card({}, empty("shield", "You may not see this", "Your rights cover no setting."));
    }
    return stack(
      columns(
        may("GetBucketPolicy") && publicReadingCard(bucket, rights),
        may("GetEncryptionConfiguration")
          && encryptionCard(bucket, may("PutEncryptionConfiguration"), encryptsByDefault),
        may("GetBucketVersioning") && versioningCard(bucket, may("PutBucketVersioning")),
        may("GetBucketObjectLockConfiguration")
          && bucketLockCard(bucket, may("PutBucketObjectLockConfiguration")),
        quotaCard("bucket", bucket),
        may("GetBucketTagging") && tagsCard({ bucket }, may("PutBucketTagging"))),
      may("GetLifecycleConfiguration") && lifecycleCard(bucket, may("PutLifecycleConfiguration")),
      may("GetReplicationConfiguration") && replicationCard(bucket),
      may("GetBucketCORS") && corsCard(bucket, may("PutBucketCORS")),
      may("GetBucketNotification")
        && notificationsCard(bucket, may("PutBucketNotification"), webhooks),
      may("GetBucketPolicy") && policyCard(bucket, rights),
      may("ListBucketMultipartUploads") && uploadsCard(bucket, mayBelow("AbortMultipartUpload")),
      may("DeleteBucket")
        && row(button("Delete bucket", remove, { icon: "trash", kind: "danger" })));
  });
}
