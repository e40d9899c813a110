/** Tells its subscribers that something has happened. */
export class Topic {
  /** @type {Set<() => void>} */
  #subscribers = new Set();

  /**
   * @param {() => void} subscriber
   * @returns {() => void} ends the subscription
   */
  subscribe(subscriber) {
    this.#subscribers.add(subscriber);
    return () => this.#subscribers.delete(subscriber);
  }

  publish() {
    for (const subscriber of [...this.#subscribers]) subscriber();
  }
}

/** The user has changed something on the server, so what is on the screen must be loaded again. */
export const dataChanged = new Topic();
