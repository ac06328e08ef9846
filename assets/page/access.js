// The permissions of the user's token. The page uses them only to hide or disable buttons: the kitchen itself checks every request.

import { h } from "./dom.js";
import { session } from "./session.js";
import { t } from "./text.js";
import { askForToken, closeTokenDialog, describeRefusal, keptToken, request, signOutButton } from "./token.js";

/** `isRefused` is true while the page asks for a token. It then shows nothing that it has read. */
export const access = { in: false, isRefused: false, open: false, name: null, role: null, rules: [] };

/** Returns true if the role permits this request. The path may contain a query string. */
export const may = (path, method = "POST") => access.rules.some(rule => rule.test(`${method} ${path.split("?")[0]}`));

/** Waits until the kitchen grants access, and asks the user for a token if one is needed. Throws an Error if the replica does not respond. */
export async function enter(at, isReady) {
  for (let fault; (fault = await findFault(at)) !== null; ) {
    // A replica that is not ready may not know the token yet. A screen must then show the alarm, and not a form.
    if (!isReady && keptToken()) throw new Error("this replica can't confirm the token");
    Object.assign(access, { in: false, isRefused: true });
    await askForToken(t("token.hint"), session.fault || fault);
    session.fault = "";
  }
  access.isRefused = false;
  closeTokenDialog();
}

/** Reads the token's permissions. Returns null if they allow this page, and otherwise the message for the user. */
async function findFault(at) {
  try {
    const json = await (await request(`${at}/v1/access`)).json();
    const rules = json.may.map(rule => new RegExp(`^${rule.replaceAll("{id}", "[^/]+")}$`));
    Object.assign(access, json, { rules, in: true });
    return may("/v1/events", "GET") ? null : t("token.role", json);
  } catch (error) {
    if (error.status === 401) return describeRefusal();
    if (error.status === 429) return t("token.wait");
    throw error;
  }
}

/** Returns the token's name, and a button to sign out. */
export const who = () => access.in && !access.open && [h("b", { key: "name", title: access.role }, access.name), signOutButton()];
