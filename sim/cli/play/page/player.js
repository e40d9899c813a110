// @ts-check
// Player: moves the moment that the page shows. Times are simulated microseconds.

/** How much slower than real time the speed "by events" shows a short gap between two events. */
const SLOW_MOTION = 30;
/** The real time of a longer gap is this, in microseconds, and a part of its length. */
const LONGEST_SLOW_GAP = 350e3;
const IDLE_SPEED = 4;
/** The real time that the way to a lesson's next step may take. */
const LONGEST_GLIDE = 6e6;

class Player {
  /** @param {() => void} onMove called whenever `now` or `playing` has changed */
  constructor(onMove) {
    this.onMove = onMove;
    this.now = 0;
    this.playing = false;
    /** @type {Happening[]} */
    this.happenings = [];
    /** 0: by events */
    this.speed = 0;
    this.frame = 0;
  }

  /** The number of happenings up to now. */
  passed() {
    const next = this.happenings.findIndex(({at}) => at > this.now);
    return next < 0 ? this.happenings.length : next;
  }

  /** @param {number} at */
  seek(at) {
    cancelAnimationFrame(this.frame);
    this.playing = false;
    this.now = Math.max(0, Math.min(Math.floor(at), END));
    this.onMove();
  }

  step() {
    this.seek(this.happenings[this.passed()]?.at ?? END);
  }

  stepBack() {
    this.seek(this.happenings.findLast(({at}) => at < this.now)?.at ?? 0);
  }

  /** It pauses at the end of a script, so that a reader who acts never sees the simulator do so. */
  toggle() {
    if (this.playing) return this.seek(this.now);
    if (this.now >= END) this.now = 0;
    const last = RUN.script ? RUN.script.length - 1 : END;
    return this.playTo(this.now < last ? last : END, Infinity);
  }

  /** @param {number} at */
  glideTo(at) {
    const jumps = matchMedia("(prefers-reduced-motion: reduce)").matches;
    if (jumps || at <= this.now) this.seek(at);
    else this.playTo(at, LONGEST_GLIDE);
  }

  /**
   * @param {number} until
   * @param {number} limit of the real time
   */
  playTo(until, limit) {
    cancelAnimationFrame(this.frame);
    const times = this.happenings.map(({at}) => at).filter((at) => at > this.now && at < until);
    const stops = [...new Set([this.now, ...times, until])];
    /** @type {(gap: number) => number} */
    const byEvents = (gap) => Math.min(gap * SLOW_MOTION, LONGEST_SLOW_GAP + gap / IDLE_SPEED);
    const whole = stops.slice(1).reduce((sum, at, i) => sum + byEvents(at - stops[i]), 0);
    const haste = Math.max(1, whole / limit);
    let next = 1, position = this.now, before = performance.now();
    const advance = () => {
      const time = performance.now();
      // A tab in the background gets no frames, and should not skip ahead when it returns.
      let left = Math.min(time - before, 100) * 1000;
      before = time;
      for (; next < stops.length && left > 0; ) {
        const gap = stops[next] - stops[next - 1];
        const speed = this.speed || (gap / byEvents(gap)) * haste;
        const needed = (stops[next] - position) / speed;
        position = needed <= left ? stops[next++] : position + left * speed;
        left -= needed;
      }
      this.now = Math.floor(position);
      this.playing = next < stops.length;
      if (this.playing) this.frame = requestAnimationFrame(advance);
      this.onMove();
    };
    advance();
  }
}
