// Runs an operation on any number of objects, with bounded memory. Jobs belong to no page, so they
// continue while the user navigates.

import { count, messageOf } from "../lib/format.js";
import { batchesOf, inParallel } from "../lib/parallel.js";
import { dataChanged, Topic } from "../lib/topic.js";
import { ApiError } from "./http.js";
import { isTransient } from "./retry.js";

/**
 * Why an object was not processed.
 * @typedef {object} Problem
 * @property {string} key
 * @property {string} [version]
 * @property {string} reason
 * @property {boolean} [skipped] as the user has asked, so it is no failure
 */

/**
 * @template {{ key: string, version?: string }} T
 * @typedef {object} Work
 * @property {string} title such as "Delete photos/"
 * @property {string} noun what is counted, such as "object"
 * @property {string} verb what has then happened to it, such as "deleted"
 * @property {AsyncIterator<T[]>} pages
 * @property {number} batch how many items `run` takes at once
 * @property {(items: T[], control: Control) => Promise<Problem[]>} run returns at most one
 *   problem for each item. If it throws, all have failed
 */

/**
 * @typedef {object} Control
 * @property {AbortSignal} signal
 * @property {(share: number) => void} advance reports a further share of a large item as done
 */

const PARALLEL_BATCHES = 4;
/** The listing is this far ahead, so that most jobs know their total from the start. */
const LISTED_AHEAD = 10000;
const ITEMS_PER_ROUND = 1000;
/** A job stops after so many failures, so that it can list them all. */
const MAX_PROBLEMS = 1000;

export const jobsChanged = new Topic();

/** @type {Job[]} those that run, and those whose report is still open */
export let jobs = [];
let nextId = 0;

addEventListener("beforeunload", (event) => {
  if (jobs.some(({ ended }) => !ended)) event.preventDefault();
});

export class Job {
  id = nextId++;
  found = 0;
  /** Whether `found` is the total. */
  listed = false;
  done = 0;
  skipped = 0;
  /** @type {Problem[]} */
  failures = [];
  /** @type {Problem[]} the first of the skipped ones */
  skips = [];
  /** @type {string | undefined} why it does not go on to the end */
  stopped;
  ended = false;
  /** @type {Map<object, number>} the share that is done of each batch that runs */
  #shares = new Map();
  #controller = new AbortController();

  /** @param {{ title: string, noun: string, verb: string }} labels */
  constructor({ title, noun, verb }) {
    this.title = title;
    this.noun = noun;
    this.verb = verb;
  }

  get succeeded() {
    return this.ended && !this.stopped && this.done === this.found;
  }

  get underWay() {
    return [...this.#shares.values()].reduce((sum, share) => sum + share, 0);
  }

  get processed() {
    return this.done + this.skipped + this.failures.length;
  }

  /**
   * Requests that are under way are awaited, so that the numbers are exact.
   * @param {string} reason
   */
  stop(reason) {
    this.stopped ??= reason;
    this.#controller.abort();
    jobsChanged.publish();
  }

  forget() {
    jobs = jobs.filter((job) => job !== this);
    jobsChanged.publish();
  }

  /**
   * @template {{ key: string, version?: string }} T
   * @param {Work<T>} work
   */
  async run(work) {
    /** @type {T[]} */
    const queue = [];
    try {
      while (!this.stopped && (!this.listed || queue.length > 0)) {
        if (this.listed || queue.length >= LISTED_AHEAD) {
          const batches = batchesOf(queue.splice(0, ITEMS_PER_ROUND), work.batch);
          await inParallel(PARALLEL_BATCHES, batches, (items) => this.#runBatch(work, items));
          continue;
        }
        const page = await work.pages.next();
        if (page.done) this.listed = true;
        else queue.push(...page.value);
        this.found += page.done ? 0 : page.value.length;
        jobsChanged.publish();
      }
    } catch (error) {
      this.stop(`Stopped, because the objects could not be listed. ${messageOf(error)}`);
    }
    if (this.listed && this.processed === this.found) this.stopped = undefined;
    this.ended = true;
    jobsChanged.publish();
    dataChanged.publish();
  }

  /**
   * @template {{ key: string, version?: string }} T
   * @param {Work<T>} work
   * @param {T[]} items
   */
  async #runBatch(work, items) {
    const { signal } = this.#controller;
    if (signal.aborted) return;
    /** @type {Problem[]} */
    let problems;
    const advance = (/** @type {number} */ share) => {
      const before = this.#shares.get(items);
      if (before !== undefined) this.#shares.set(items, before + share);
      jobsChanged.publish();
    };
    this.#shares.set(items, 0);
    try {
      problems = await work.run(items, { signal, advance });
    } catch (error) {
      if (error === signal.reason) return;
      const unsure = isTransient(error) ? " It may have succeeded." : "";
      const reason = messageOf(error) + unsure;
      problems = items.map(({ key, version }) => ({ key, version, reason }));
      const signedOut = error instanceof ApiError && error.status === 401;
      if (unsure || signedOut) this.stop(`Stopped. ${messageOf(error)}`);
    } finally {
      this.#shares.delete(items);
    }
    this.done += items.length - problems.length;
    for (const problem of problems) {
      if (!problem.skipped) this.failures.push(problem);
      else if (this.skipped++ < MAX_PROBLEMS) this.skips.push(problem);
    }
    if (this.failures.length >= MAX_PROBLEMS) {
      this.stop(`Stopped, because ${count(MAX_PROBLEMS)} have failed.`);
    }
    jobsChanged.publish();
  }
}

/**
 * @template {{ key: string, version?: string }} T
 * @param {Work<T>} work
 */
export function startJob(work) {
  const job = new Job(work);
  jobs.push(job);
  jobsChanged.publish();
  job.run(work);
}
