// The list of buckets, and the routes below it.

import { ApiError, unless } from "../../api/http.js";
import { getGeneralRights } from "../../api/rights.js";
import { listBuckets, s3, s3Url, setVersioning } from "../../api/s3.js";
import { count, date } from "../../lib/format.js";
import { href, navigate } from "../../lib/router.js";
import { formDialog } from "../../ui/dialog.js";
import { button, card, empty, itemLink, page, row } from "../../ui/elements.js";
import { checkbox, field } from "../../ui/form.js";
import { load } from "../../ui/load.js";
import { namedTable } from "../../ui/table.js";
import { usageByName, usedBytes } from "../people/quota.js";
import { bucketSettings } from "./bucket-settings.js";
import { liveChanges } from "./changes.js";
import { folderPage } from "./folder.js";
import { folderHref } from "./links.js";
import { objectPage } from "./object.js";
import { fetchPublicBuckets, publicBadge, publicMark, reachView } from "./reach.js";
import { bucketTabs } from "./tabs.js";

function createBucket() {
  formDialog({
    title: "Create bucket",
    fields: [
      field("Name", "name", {
        required: true, hint: "3 to 63 lower-case letters, digits, dots and hyphens.",
      }),
      checkbox("Keep versions", "versioning", "Overwritten and deleted objects can be restored."),
      checkbox("Allow locks", "lock", "Versions can be protected from deletion. This is permanent, "
        + "and also keeps versions."),
    ],
    action: "Create",
    done: "Bucket created.",
    async run({ name, versioning, lock }) {
      // Without the condition, S3 accepts the name of one's own bucket, and resets its ACL.
      await s3("PUT", s3Url({ bucket: name }), undefined, {
        "If-None-Match": "*", "x-amz-bucket-object-lock-enabled": String(Boolean(lock)),
      }).catch((error) => {
        const taken = error instanceof ApiError && error.code.startsWith("BucketAlready");
        throw taken ? new Error("A bucket of this name exists already. Choose another.") : error;
      });
      if (versioning && !lock) await setVersioning(name, "Enabled");
      return () => navigate(folderHref(name, ""));
    },
  });
}

async function fetchBuckets() {
  const [listed = [], rights, usage, open] = await Promise.all(
    [unless(listBuckets(), 403), getGeneralRights(), usageByName("bucket"), fetchPublicBuckets()]);
  const created = new Map(listed.map((bucket) => [bucket.name, bucket.created]));
  return [...new Set([...created.keys(), ...rights.buckets])].sort().map((name) =>
    ({ name, created: created.get(name), use: usage.get(name), isPublic: open?.has(name) }));
}

const bucketsPage = () => page({
  title: "Buckets",
  about: "Objects of any size, served by the S3 API.",
  actions: load(getGeneralRights, ({ actions }) => actions.includes("s3:CreateBucket")
    && button("Create bucket", createBucket, { icon: "plus", kind: "primary" }), { quiet: true }),
}, card({}, load(fetchBuckets, (buckets) => (buckets.length === 0
  ? empty("bucket", "No buckets yet", "Buckets that you create or may list appear here.")
  : namedTable("Buckets", buckets, [
    ["Name", ({ name, isPublic }) =>
      row(itemLink("bucket", name, folderHref(name, "")), publicBadge(isPublic)), "main"],
    ["Owner", ({ use }) => use?.owner ?? "–", "minor"],
    ["Objects", ({ use }) => (use ? count(use.objects) : "–"), "number minor"],
    ["Size", ({ use }) => usedBytes(use), "number"],
    ["Created", ({ created }) => date(created), "minor"],
  ])))));

/** @param {import("../../lib/router.js").Route} route */
export function bucketsSection({ path: [bucket, part], query }) {
  if (bucket === undefined) return bucketsPage();
  const key = query.get("key");
  if (part === "object" && key) {
    return objectPage({ bucket, key, version: query.get("version") ?? undefined });
  }
  /** @type {Parameters<typeof page>[0]} */
  const head = { title: bucket, mark: publicMark(bucket), trail: [["Buckets", href(["buckets"])]] };
  if (part === "access") {
    return page(head, bucketTabs(bucket, "Access"), reachView({ bucket }));
  }
  if (part === "changes") {
    return page(head, bucketTabs(bucket, "Live changes"), liveChanges({ bucket }));
  }
  if (part === "settings") {
    return page(head, bucketTabs(bucket, "Settings"), bucketSettings(bucket));
  }
  return folderPage(bucket, query.get("prefix") ?? "");
}
