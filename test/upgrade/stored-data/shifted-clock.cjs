// Shifts the calendar of a process, which goes on running from there. As a preload, it takes the
// shift from TEST_CLOCK_SHIFT_MS.
const RealDate = Date;
let shiftMs = Number(process.env.TEST_CLOCK_SHIFT_MS ?? 0);

const now = () => RealDate.now() + shiftMs;

// gRPC's deadlines compare `new Date()` with `Date.now()`, so both must be shifted.
globalThis.Date = new Proxy(RealDate, {
  construct: (_, args, target) =>
    Reflect.construct(RealDate, args.length === 0 ? [now()] : args, target),
  get: (_, name) => (name === "now" ? now : RealDate[name]),
});

/** Sets the time of this process, and of the Node programs that it starts. Returns the shift. */
exports.setClock = (timeMs) => {
  shiftMs = timeMs - RealDate.now();
  process.env.TEST_CLOCK_SHIFT_MS = String(shiftMs);
  process.env.NODE_OPTIONS = `--require ${JSON.stringify(__filename)}`;
  return shiftMs;
};
