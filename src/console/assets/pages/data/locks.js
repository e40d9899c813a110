// Object lock: a bucket's default retention, and a version's retention and legal hold.

import { unless } from "../../api/http.js";
import { getSetting, putSetting } from "../../api/s3.js";
import { h } from "../../lib/dom.js";
import { date, localTime, plural } from "../../lib/format.js";
import { textOf } from "../../lib/xml.js";
import { formDialog, requireUnchanged } from "../../ui/dialog.js";
import { badge, body, button, card, facts, muted, row } from "../../ui/elements.js";
import { checkbox, field, numberField, select } from "../../ui/form.js";
import { load } from "../../ui/load.js";
import { act } from "../../ui/toast.js";

/** @import { ObjectTarget } from "../../api/s3.js" */
/** @import { Tree } from "../../lib/xml.js" */

/** @param {string} value */
const modeField = (value) => select("Mode", "mode",
  [["", "No retention"], ["GOVERNANCE", "Governance"], ["COMPLIANCE", "Compliance"]], {
    value,
    hint: "Users with a special permission can lift governance. "
      + "Nobody can shorten or lift compliance, not even root.",
  });

/**
 * @param {ObjectTarget} target
 * @param {Element | undefined} current
 */
function editRetention(target, current) {
  const until = textOf(current, "RetainUntilDate");
  formDialog({
    title: "Retention",
    fields: [
      modeField(textOf(current, "Mode")),
      field("Retain until", "until", {
        type: "datetime-local", step: 1, value: until && localTime(until), hint: "In local time.",
      }),
      checkbox("Bypass governance", "bypass", "Needed to shorten or lift a governance retention."),
    ],
    action: "Save",
    done: "Retention saved.",
    run({ mode, until: chosen, bypass }) {
      if (mode && !chosen) throw new Error("Choose when the retention ends.");
      /** @type {Tree[]} */
      const rule = mode
        ? [["Mode", mode], ["RetainUntilDate", new Date(chosen).toISOString()]]
        : [];
      return putSetting(target, "retention", ["Retention", rule],
        bypass ? { "x-amz-bypass-governance-retention": "true" } : {});
    },
  });
}

/** @param {ObjectTarget} target */
export function objectLockCard(target) {
  // 400 is the answer of a bucket without object lock.
  const fetch = () => unless(
    Promise.all([getSetting(target, "retention"), getSetting(target, "legal-hold")]), 400);
  return card({ title: "Locks" }, load(fetch, (locks) => {
    if (!locks) return body(muted("This bucket does not allow locks."));
    const [retention, hold] = locks;
    const mode = textOf(retention, "Mode").toLowerCase();
    const until = date(textOf(retention, "RetainUntilDate"));
    const held = textOf(hold, "Status") === "ON";
    const toggleHold = () => act(
      () => putSetting(target, "legal-hold", ["LegalHold", [["Status", held ? "OFF" : "ON"]]]),
      held ? "Legal hold released." : "Legal hold placed.");
    return body(
      facts([
        ["Retention", mode ? `Until ${until} (${mode})` : "None"],
        ["Legal hold", held ? badge("On", "warn") : "Off"],
      ]),
      row(
        button("Edit retention", () => editRetention(target, retention), { kind: "small" }),
        button(held ? "Release hold" : "Place hold", toggleHold, { kind: "small" })));
  }));
}

/**
 * @param {string} bucket
 * @param {Element | undefined} current
 */
function editDefault(bucket, current) {
  const years = textOf(current, "Years");
  formDialog({
    title: current ? "Default retention" : "Allow locks",
    fields: [
      !current && h("p", "Versioning must be on. Afterwards, neither can be turned off."),
      modeField(textOf(current, "Mode")),
      h("div.pair",
        numberField("Retain new versions for", "period",
          { value: years || textOf(current, "Days") }),
        select("Unit", "unit", ["Days", "Years"], { value: years ? "Years" : "Days" })),
    ],
    action: "Save",
    done: "Object lock saved.",
    async run({ mode, period, unit }) {
      if (mode && !period) throw new Error("Choose how long versions are retained.");
      requireUnchanged(current, await getSetting({ bucket }, "object-lock"));
      await putSetting({ bucket }, "object-lock", ["ObjectLockConfiguration", [
        ["ObjectLockEnabled", "Enabled"],
        ["Rule", mode ? [["DefaultRetention", [["Mode", mode], [unit, period]]]] : undefined],
      ]]);
    },
  });
}

/**
 * @param {string} bucket
 * @param {boolean} editable
 */
export function bucketLockCard(bucket, editable) {
  return card({ title: "Object lock", about: "Protects versions from deletion." },
    load(() => getSetting({ bucket }, "object-lock"), (lock) => {
      const mode = textOf(lock, "Mode").toLowerCase();
      const years = Number(textOf(lock, "Years"));
      const period = years ? plural(years, "year") : plural(Number(textOf(lock, "Days")), "day");
      return body(h("div.spread",
        row(lock ? badge("On", "good") : badge("Off"),
          lock && (mode ? `Retains for ${period} (${mode})` : "No default retention")),
        editable && button(lock ? "Edit default" : "Allow locks", () => editDefault(bucket, lock),
          { kind: "small" })));
    }));
}
