/**
 * Calls `action` for each item, a few at a time. After a failure, no further call begins.
 * @template T
 * @param {number} limit
 * @param {T[]} items
 * @param {(item: T, index: number) => Promise<unknown>} action
 */
export async function inParallel(limit, items, action) {
  let next = 0;
  const work = async () => {
    while (next < items.length) await action(items[next], next++);
  };
  await Promise.all(Array.from({ length: limit }, work)).finally(() => (next = items.length));
}

/**
 * @template T
 * @param {T[]} items
 * @param {number} size
 */
export const batchesOf = (items, size) => Array.from(
  { length: Math.ceil(items.length / size) }, (_, n) => items.slice(n * size, (n + 1) * size));
