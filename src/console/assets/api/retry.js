// Repeats requests that fail for a short time, as during an election.

import { ApiError } from "./http.js";

const ATTEMPTS = 8;
const TRANSIENT_STATUSES = [0, 500, 502, 503, 504];

/** @param {unknown} error */
export const isTransient = (error) =>
  error instanceof ApiError && TRANSIENT_STATUSES.includes(error.status);

/**
 * @template T
 * @param {AbortSignal | undefined} signal ends the attempts, but not a request that is under way
 * @param {() => Promise<T>} action
 */
export async function withRetries(signal, action) {
  signal?.throwIfAborted();
  for (let attempt = 1; ; attempt++) {
    try {
      return await action();
    } catch (error) {
      if (!isTransient(error) || attempt === ATTEMPTS || signal?.aborted) throw error;
      const pause = Math.min(250 * 2 ** attempt, 10000) * (0.5 + Math.random() / 2);
      await new Promise((resolve) => setTimeout(resolve, pause));
      if (signal?.aborted) throw error;
    }
  }
}

/**
 * A header with which a repeated rename or conditional write gets its first response. Without it,
 * a retry after a lost response would fail because of what the first attempt has done.
 */
export const appliedOnce = () =>
  ({ "amz-sdk-invocation-id": crypto.getRandomValues(new Uint32Array(4)).join("-") });

/**
 * The headers of a write that gets 412 if the object exists, unless it may be replaced.
 * @param {boolean} replace
 * @returns {Record<string, string>}
 */
export const writeCondition = (replace) =>
  ({ ...appliedOnce(), ...(!replace && { "If-None-Match": "*" }) });
