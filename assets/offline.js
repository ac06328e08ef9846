// A service worker that supplies the page's own files while its replica is down. The page then connects to another replica, or shows the
// alarm. Responses of the API are never stored.

const TIMEOUT_MS = 3_000;
/** After a failure, the other files of the page are taken from the cache at once. */
const DOWN_MS = 10_000;

let downUntil = 0;

/** @param {Request} request */
async function load(request) {
  const cache = await caches.open("brigade"),
    stored = await cache.match(request, { ignoreSearch: true, ignoreVary: true });
  if (stored && Date.now() < downUntil) return stored;
  try {
    const fresh = await fetch(request.url, { cache: "no-cache", signal: stored && AbortSignal.timeout(TIMEOUT_MS) });
    if (fresh.ok) await cache.put(request.url.split("?")[0], fresh.clone());
    return fresh;
  } catch {
    downUntil = Date.now() + DOWN_MS;
    return stored ?? Response.error();
  }
}

self.addEventListener("fetch", event => {
  const fetching = /** @type {Event & { request: Request, respondWith(response: Promise<Response>): void }} */ (event);
  const url = new URL(fetching.request.url),
    isPage = url.pathname === new URL("./", location.href).pathname;
  const isFile =
    url.origin === location.origin && !url.pathname.includes("/v1/") && /\.(js|css|json|svg)$/.test(url.pathname);
  if (isFile || (isPage && url.origin === location.origin)) fetching.respondWith(load(fetching.request));
});
