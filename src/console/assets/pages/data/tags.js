// The tags of a bucket or an object.

import { getTags, setTags } from "../../api/s3.js";
import { h } from "../../lib/dom.js";
import { formDialog } from "../../ui/dialog.js";
import { body, button, card, iconButton, muted, row } from "../../ui/elements.js";
import { field } from "../../ui/form.js";
import { load } from "../../ui/load.js";
import { act } from "../../ui/toast.js";

/** @import { Target } from "../../api/s3.js" */

/**
 * @param {Target} target
 * @param {string} name
 * @param {string | undefined} value undefined removes the tag
 */
async function changeTag(target, name, value) {
  const tags = (await getTags(target)).filter(([other]) => other !== name);
  await setTags(target, value === undefined ? tags : [...tags, [name, value]]);
}

/**
 * @param {Target} target
 * @param {boolean} [editable]
 */
export function tagsCard(target, editable = true) {
  const add = () => formDialog({
    title: "Add tag",
    fields: [
      field("Name", "name", { required: true, hint: "A tag of the same name is replaced." }),
      field("Value", "value"),
    ],
    action: "Add",
    done: "Tag added.",
    run: ({ name, value }) => changeTag(target, name, value),
  });
  /** @param {[string, string]} tag */
  const chip = ([name, value]) => h("span.chip", { key: name },
    h("span.name", h("strong", name), value && ` ${value}`),
    editable && iconButton("close", `Remove tag ${name}`,
      () => act(() => changeTag(target, name, undefined), "Tag removed.")));
  return card({ title: "Tags", actions: editable && button("Add tag", add, { kind: "small" }) },
    load(() => getTags(target), (tags) =>
      body(tags.length > 0 ? row(tags.map(chip)) : muted("No tags."))));
}
