// A bucket's policy: as text, and the one statement of it that allows public reading.

import { request, unless } from "../../api/http.js";
import { s3Url } from "../../api/s3.js";
import { h } from "../../lib/dom.js";
import { indented } from "../../lib/format.js";
import { memberOf, spansOf } from "../../lib/json-source.js";
import { confirmDialog, formDialog, requireUnchanged } from "../../ui/dialog.js";
import {
  body, button, card, codeBlock, muted, notice, row, toggle,
} from "../../ui/elements.js";
import { load } from "../../ui/load.js";
import { act } from "../../ui/toast.js";
import { fetchPublicBuckets } from "../data/reach.js";
import { statementsOf } from "../people/policy-errors.js";
import { policyArea, savePolicy } from "../people/policy-text.js";

/** @import { Rights } from "../../api/rights.js" */

/** @param {string} bucket */
const policyUrl = (bucket) => s3Url({ bucket }, { policy: "" });

/** @param {string} bucket */
const fetchPolicy = async (bucket) =>
  (await unless(request("GET", policyUrl(bucket)), 404))?.text();

/**
 * @param {string} bucket
 * @param {unknown} Principal
 */
const reading = (bucket, Principal) => ({
  Effect: "Allow", Principal, Action: ["s3:GetObject"], Resource: [`arn:aws:s3:::${bucket}/*`],
});

/**
 * The statements as they are written. Parsing and printing them could change their numbers.
 * @param {string} text
 */
const statementTexts = (text) =>
  statementsOf(text, spansOf(text)).map(({ start, end }) => text.slice(start, end));

/**
 * Whether the statement lets everybody read all objects, and does nothing else.
 * @param {string} bucket
 * @param {string} statement
 */
function isPublicReading(bucket, statement) {
  const { Effect, Principal, Action, Resource, Condition } = JSON.parse(statement);
  return Effect === "Allow" && !Condition && String(Principal?.AWS ?? Principal) === "*"
    && String(Action) === "s3:GetObject" && String(Resource) === `arn:aws:s3:::${bucket}/*`;
}

/**
 * @param {string} bucket
 * @param {boolean} on
 */
async function setPublicReading(bucket, on) {
  const text = await fetchPolicy(bucket) ?? '{"Version":"2012-10-17","Statement":[]}';
  const statements = statementTexts(text).filter((each) => !isPublicReading(bucket, each));
  if (on) statements.push(JSON.stringify(reading(bucket, "*")));
  const { start = 0, end = 0 } = memberOf(spansOf(text), "Statement") ?? {};
  const separator = text.includes("\n") ? ",\n    " : ",";
  const changed = `${text.slice(0, start)}[${statements.join(separator)}]${text.slice(end)}`;
  const url = policyUrl(bucket);
  await (statements.length > 0 ? savePolicy(url, changed) : request("DELETE", url));
}

/**
 * @param {string} bucket
 * @param {Rights} rights
 */
export function publicReadingCard(bucket, { may }) {
  const allow = () => formDialog({
    title: "Allow public reading",
    fields: notice("warn",
      h("strong", `Everybody will be able to read all objects of "${bucket}".`),
      h("p", "Anyone who reaches this cluster and knows or guesses a name needs no key. This "
        + "includes encrypted objects, and those that you add later.")),
    action: "Make public",
    danger: true,
    done: "Public reading is on.",
    run: () => setPublicReading(bucket, true),
  });
  const forbid = () => act(() => setPublicReading(bucket, false), "Public reading is off.");
  const fetch = () => Promise.all([fetchPolicy(bucket), fetchPublicBuckets(bucket)]);
  return card({ title: "Public reading", about: "Lets everybody download objects, without a key." },
    load(fetch, ([text, open]) => {
      const on = (text ? statementTexts(text) : []).some((each) => isPublicReading(bucket, each));
      const isPublic = open?.has(bucket);
      return body(
        toggle("Public reading", on, may("PutBucketPolicy") && (on ? forbid : allow)),
        !on && isPublic
          && notice("warn", "The bucket is public all the same, by its policy or ACL."),
        on && isPublic === false && may("ListBucket")
          && notice("info", "A public access block may keep this from taking effect."));
    }));
}

/**
 * @param {string} bucket
 * @param {Rights} rights
 */
export function policyCard(bucket, { may }) {
  const example = JSON.stringify({
    Version: "2012-10-17", Statement: [reading(bucket, { AWS: "arn:aws:iam:::user/NAME" })],
  }, null, 2);
  const fetch = () => fetchPolicy(bucket).then((text) => text && indented(text));
  /** @type {(label: string, shown?: string) => import("../../lib/dom.js").Child} */
  const edit = (label, shown) => may("PutBucketPolicy") && button(label, () => formDialog({
    title: "Bucket policy",
    wide: true,
    fields: policyArea("text", { value: shown ?? example, required: true }),
    action: "Save",
    done: "Policy saved.",
    async run({ text }) {
      requireUnchanged(shown, await fetch());
      await savePolicy(policyUrl(bucket), text);
    },
  }), { kind: "small" });
  /** @param {string} shown */
  const remove = (shown) => confirmDialog({
    title: "Delete policy",
    text: "What the policy allows or denies will no longer apply.",
    done: "Policy deleted.",
    async run() {
      requireUnchanged(shown, await fetch());
      await request("DELETE", policyUrl(bucket));
    },
  });
  return card({ title: "Policy", about: "Shares the bucket with other users, or the public." },
    load(fetch, (text) => body(text === undefined
      ? h("div.spread", muted("No policy."), edit("Add policy"))
      : [codeBlock(text, "Policy"), row(
        edit("Edit policy", text),
        may("DeleteBucketPolicy")
          && button("Delete policy", () => remove(text), { kind: "small" }))])));
}
