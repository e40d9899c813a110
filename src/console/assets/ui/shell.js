// The frame around all pages: navigation, theme switch and account.

import { signOut } from "../api/session.js";
import { component, focusHeading, h } from "../lib/dom.js";
import { href } from "../lib/router.js";
import { currentTheme, setTheme } from "../lib/theme.js";
import { iconButton, segmented } from "./elements.js";
import { icon } from "./icons.js";
import { withState } from "./state.js";
import { act } from "./toast.js";
import { UploadTray } from "./upload-tray.js";

/** @import { Session } from "../api/types.js" */
/** @import { Child } from "../lib/dom.js" */
/** @import { Section } from "../pages/index.js" */

export const brand = () =>
  h("span.brand", h("img", { src: "icon.svg", alt: "", width: 28, height: 28 }), "Drumlin");

export const themeSwitch = () => withState({}, (_, update) => segmented("Theme",
  [["system", "System theme", "system"], ["light", "Light theme", "light"],
    ["dark", "Dark theme", "dark"]],
  currentTheme(),
  (theme) => {
    setTheme(theme);
    update({});
  }));

/**
 * @param {Section[]} sections
 * @param {Section | undefined} current
 * @param {() => void} onClick
 */
function navigation(sections, current, onClick) {
  const groups = [...new Set(sections.map(({ group }) => group))];
  return h("nav", { "aria-label": "Main" }, groups.map((group) => h("div.nav-group",
    h("p", group),
    sections.filter((section) => section.group === group).map((section) => h("a",
      { href: href([section.path]), "aria-current": section === current && "page", onClick },
      icon(section.icon), section.title)))));
}

/** @param {Session} session */
function account({ user, root, tenant }) {
  return h("div.account",
    h("span.avatar", { "aria-hidden": "true" }, user.split("/").at(-1)?.charAt(0)),
    h("div", h("strong.name", user), h("small.name", root ? "All rights" : `Tenant ${tenant}`)),
    iconButton("exit", "Sign out", () => act(signOut)));
}

/**
 * @param {Session} session
 * @param {Section[]} sections
 * @param {Section | undefined} current
 * @param {Child} content
 */
export function shell(session, sections, current, content) {
  return withState({ open: false }, ({ open }, update) => h("div.shell",
    h("header.sidebar", { class: open && "open" },
      h("button.button.skip", { type: "button", onClick: focusHeading }, "Skip to content"),
      h("div.spread", brand(), h("button.icon-button.menu-button", {
        type: "button",
        "aria-label": "Menu",
        "aria-expanded": String(open),
        onClick: () => update({ open: !open }),
      }, icon(open ? "close" : "menu"))),
      navigation(sections, current, () => update({ open: false })),
      h("div.sidebar-foot", themeSwitch(), account(session))),
    h("main", content),
    component(UploadTray, {})), `${session.tenant} ${session.user}`);
}
