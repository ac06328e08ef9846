// Recognizes a page that was opened by the kitchen's name, such as main-street.local. All nodes answer to that name, whatever their
// addresses are, so such a page never moves to one node's address: it would lose its sign-in with the next router.

/**
 * @param {string[]} members the origins of the nodes
 * @returns {boolean}
 */
export const isNamed = members =>
  location.hostname.endsWith(".local") &&
  members.some(at => at.endsWith(`:${location.port}`)) &&
  !members.includes(location.origin);
