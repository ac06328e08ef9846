// Tells the three kinds of failure apart: the server refused, the server did not respond, or the page itself has a fault.

import { describeProblem, t } from "./text.js";

export class NoResponse extends Error {}

/**
 * A browser reports a broken connection as a TypeError, like most programming errors, so each request must mark its own.
 * @param {unknown} cause
 * @returns {never}
 */
export function throwNoResponse(cause) {
  throw new NoResponse("no response", { cause });
}

/**
 * Passes a programming error on to the console and to the page's notice. Returns false for a refusal or a missing response.
 * @param {any} error
 */
export function reportFault(error) {
  const isFault = !(
    error?.problem ||
    error instanceof NoResponse ||
    ["AbortError", "TimeoutError"].includes(error?.name)
  );
  if (isFault) reportError(error);
  return isFault;
}

/**
 * Returns the text for a failure. After a server's error, the outcome is as unknown as without a response.
 * @param {any} error
 * @param {string} [unknown] The key of the text for an unknown outcome.
 */
export function explainFailure(error, unknown = "dialog.no_response") {
  if (reportFault(error)) return t("page.fault", { error });
  return error.problem && error.status < 500 ? describeProblem(error.problem) : t(unknown);
}

/**
 * Returns the message for a failed request. All actions can safely be sent again: the second request is rejected or changes nothing.
 * @param {any} error
 */
export const describeFailure = error => (error.problem ? describeProblem(error.problem) : explainFailure(error));
