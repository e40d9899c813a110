// The color theme follows the system unless the user has chosen one.

const STORAGE_KEY = "drumlin.theme";

export const currentTheme = () => document.documentElement.dataset.theme ?? "system";

/** @param {string} theme "system", "light" or "dark" */
export function setTheme(theme) {
  document.documentElement.dataset.theme = theme;
  try {
    localStorage.setItem(STORAGE_KEY, theme);
  } catch {
    // Storage is blocked: the choice lasts until the page is closed.
  }
}

export function restoreTheme() {
  try {
    document.documentElement.dataset.theme = localStorage.getItem(STORAGE_KEY) ?? "system";
  } catch {
    // Storage is blocked: follow the system.
  }
}
