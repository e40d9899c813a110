import { get } from "../api/http.js";
import { expired, signIn } from "../api/session.js";
import { h } from "../lib/dom.js";
import { capitalize } from "../lib/format.js";
import { notice, stack } from "../ui/elements.js";
import { field, form } from "../ui/form.js";
import { load } from "../ui/load.js";
import { brand, themeSwitch } from "../ui/shell.js";

/** @returns {Promise<{ name: string, url: string }[]>} */
const fetchProviders = () => get("/v1/session/providers").then(
  ({ providers }) => providers,
  () => []); // the form reports an unreachable node

/** @param {string | undefined} error why an earlier attempt failed */
export function signInPage(error) {
  return h("main.sign-in",
    brand(),
    h("div.card", stack(
      h("h1", { tabindex: -1 }, "Sign in"),
      error && notice("bad", capitalize(error)),
      expired && notice("info", "Your session has ended. Sign in again to continue."),
      load(fetchProviders, (providers) => providers.length > 0 && stack(
        providers.map(({ name, url }) => h("a.button", { href: url }, `Continue with ${name}`)),
        h("p.divider", "or with a key"))),
      form({
        fields: [
          field("Access key", "access", { required: true, autocomplete: "username" }),
          field("Secret key", "secret", {
            required: true, type: "password", autocomplete: "current-password",
          }),
        ],
        action: "Sign in",
        run: ({ access, secret }) => signIn(access.trim(), secret),
      }))),
    themeSwitch());
}
