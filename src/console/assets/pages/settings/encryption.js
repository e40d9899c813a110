// How a bucket encrypts objects whose uploads do not choose.

import { getSetting, putSetting } from "../../api/s3.js";
import { h } from "../../lib/dom.js";
import { findAll, textOf } from "../../lib/xml.js";
import { formDialog, requireUnchanged } from "../../ui/dialog.js";
import { badge, body, button, card, row } from "../../ui/elements.js";
import { checkbox, field, select } from "../../ui/form.js";
import { load } from "../../ui/load.js";
import { withChildren } from "./rules.js";

/**
 * @param {boolean | undefined} byDefault undefined: the node does not say
 * @returns {[string, string][]}
 */
function methodsOf(byDefault) {
  const effect = byDefault === undefined ? "" : ` (${byDefault ? "SSE-S3" : "not encrypted"})`;
  return [
    ["", `The cluster's default${effect}`], ["AES256", "Cluster's key (SSE-S3)"],
    ["aws:kms", "Named key (SSE-KMS)"],
  ];
}

/** @param {string} bucket */
const fetchRule = async (bucket) =>
  findAll(await getSetting({ bucket }, "encryption"), "Rule").at(0);

/**
 * @param {string} bucket
 * @param {Element | undefined} rule
 * @param {[string, string][]} methods
 */
const edit = (bucket, rule, methods) => formDialog({
  title: "Encryption",
  fields: [
    select("Method", "method", methods, {
      value: textOf(rule, "SSEAlgorithm"), hint: "Objects that exist stay as they are.",
    }),
    field("Key name", "key", {
      value: textOf(rule, "KMSMasterKeyID"),
      hint: "Only for a named key. A key server, if there is one, must have this key.",
    }),
    checkbox("Refuse keys of clients", "blocked", "Uploads with SSE-C then fail.",
      textOf(rule, "EncryptionType") === "SSE-C"),
  ],
  action: "Save",
  done: "Encryption saved.",
  async run({ method, key, blocked }) {
    if (key && method !== "aws:kms") throw new Error("Choose a named key, or clear the key name.");
    if (/[^!-~]/.test(key)) throw new Error("A key name has only ASCII, without spaces.");
    if (blocked && !method) throw new Error("To refuse keys of clients, choose a method.");
    requireUnchanged(rule, await fetchRule(bucket));
    const children = withChildren(rule, {
      ApplyServerSideEncryptionByDefault:
        [[["SSEAlgorithm", method], ["KMSMasterKeyID", key || undefined]]],
      BlockedEncryptionTypes: blocked ? [[["EncryptionType", "SSE-C"]]] : [],
    });
    await putSetting({ bucket }, "encryption",
      method ? ["ServerSideEncryptionConfiguration", [["Rule", children]]] : undefined);
  },
});

/**
 * @param {string} bucket
 * @param {boolean} editable
 * @param {boolean | undefined} byDefault whether the cluster encrypts if the bucket has no setting
 */
export const encryptionCard = (bucket, editable, byDefault) => card(
  { title: "Encryption", about: "Applies to new objects, unless their upload chooses." },
  load(() => fetchRule(bucket), (rule) => {
    const method = textOf(rule, "SSEAlgorithm");
    const key = textOf(rule, "KMSMasterKeyID");
    const methods = methodsOf(byDefault);
    const state = rule || byDefault ? badge("On", "good") : byDefault === false && badge("Off");
    return body(h("div.spread",
      row(state, methods.find(([name]) => name === method)?.[1] ?? method,
        key && h("span.mono.name", key)),
      editable && button("Edit encryption", () => edit(bucket, rule, methods), { kind: "small" })));
  }));
