// The tabs of a bucket or namespace. A user gets only those that have something to show.

import { getRights } from "../../api/rights.js";
import { may } from "../../api/session.js";
import { href } from "../../lib/router.js";
import { tabs } from "../../ui/elements.js";
import { load } from "../../ui/load.js";
import { offersSettings } from "./bucket-settings.js";

/** @import { Rights } from "../../api/rights.js" */

/** @typedef {[label: string, path: string[], offered: (rights: Rights) => boolean]} Tab */

/** @type {Tab} */
const ACCESS = ["Access", ["access"], () => may("ViewUsers")];

/** @type {Tab[]} */
const OF_BUCKET = [
  ["Objects", [], () => true],
  ["Live changes", ["changes"], (rights) => rights.may("ListenBucketNotification")],
  ACCESS,
  ["Settings", ["settings"], offersSettings],
];

/** @type {Tab[]} */
const OF_NAMESPACE = [
  ["Values", [], () => true],
  ["Live changes", ["changes"], (rights) => rights.may("WatchNamespace")],
  ACCESS,
  ["Settings", ["settings"], (rights) => rights.may("GetNamespace")],
];

/**
 * The first tab holds the place while the rights are loaded.
 * @param {Tab[]} all
 * @param {string[]} base the route of the first
 * @param {Parameters<typeof getRights>[0]} subject
 * @param {string} current the label of the page that is shown
 */
function offeredTabs(all, base, subject, current) {
  const fetch = () => getRights(subject).then(
    (rights) => all.filter(([label, , offered]) => label === current || offered(rights)),
    () => all.filter((tab) => tab !== ACCESS || may("ViewUsers")));
  return load(fetch,
    (shown) => tabs(shown.map(([label, path]) => [label, href([...base, ...path])]), current),
    { initial: all.slice(0, 1) });
}

/**
 * @param {string} bucket
 * @param {string} current
 */
export const bucketTabs = (bucket, current) =>
  offeredTabs(OF_BUCKET, ["buckets", bucket], { bucket }, current);

/**
 * @param {string} namespace
 * @param {string} current
 */
export const namespaceTabs = (namespace, current) =>
  offeredTabs(OF_NAMESPACE, ["namespaces", namespace], { namespace }, current);
