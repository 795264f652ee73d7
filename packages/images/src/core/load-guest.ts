/** The parameters and console output of the test guest. */
import { consoleDevice, type GuestArchitecture, skippedBootTests } from './architecture.ts'

/** The workload of the test guest. See guest/load.c. */
export interface GuestLoad {
  /**
   * The size of the working set.
   * @default 64
   */
  readonly memoryMebibytes?: number
  /**
   * The pages written per tick.
   * @default 400, which is 2,000 per 100 ms with the default tick
   */
  readonly pagesPerTick?: number
  /** @default 20 */
  readonly tickMs?: number
  /**
   * The seed for the order in which pages are written.
   * @default 1
   */
  readonly seed?: number
  /** The tick at which the guest damages one of its own pages. */
  readonly corruptAtTick?: number
  /** The tick after which the guest hangs. */
  readonly hangAtTick?: number
  readonly exit?: { readonly how: 'poweroff' | 'reboot' | 'panic'; readonly atTick: number }
}

/**
 * Returns the test guest's kernel command line.
 * @throws {RangeError} if a number is out of range
 */
export function guestKernelArguments(
  architecture: GuestArchitecture,
  load: GuestLoad = {},
): string {
  const {
    memoryMebibytes = 64,
    pagesPerTick = 400,
    tickMs = 20,
    seed = 1,
    corruptAtTick,
    hangAtTick,
    exit,
  } = load
  const bounded = {
    memoryMebibytes,
    pagesPerTick,
    tickMs,
    seed,
    corruptAtTick,
    hangAtTick,
    tick: exit?.atTick,
  }
  for (const [name, value] of Object.entries(bounded)) {
    const least = name === 'pagesPerTick' || name === 'seed' ? 0 : 1
    if (value !== undefined && !(Number.isSafeInteger(value) && value >= least)) {
      throw new RangeError(`${name} must be a whole number of at least ${least}, got ${value}`)
    }
  }
  return [
    // Only the load program prints to the console. A panic resets the machine, so it is noticed.
    `console=${consoleDevice(architecture)}`,
    'quiet',
    'loglevel=1',
    'panic=-1',
    'nokaslr',
    ...skippedBootTests(architecture),
    `load.mib=${memoryMebibytes}`,
    `load.pages=${pagesPerTick}`,
    `load.tick=${tickMs}`,
    `load.seed=${seed}`,
    ...(corruptAtTick === undefined ? [] : [`load.corrupt=${corruptAtTick}`]),
    ...(hangAtTick === undefined ? [] : [`load.hang=${hangAtTick}`]),
    ...(exit ? [`load.exit=${exit.how}@${exit.atTick}`] : []),
  ].join(' ')
}

/** The line that the guest prints on each tick. */
export interface GuestTick {
  readonly tick: number
  /** Errors seen by the guest since it booted. */
  readonly errors: number
  /** Pages written since it booted. */
  readonly pages: number
}

/**
 * Parses a tick line.
 * @returns undefined for any other line
 */
export function parseGuestTick(line: string): GuestTick | undefined {
  const match = /^tick (\d+) err (\d+) pages (\d+)$/.exec(line)
  if (!match) return undefined
  return { tick: Number(match[1]), errors: Number(match[2]), pages: Number(match[3]) }
}

/** True for the guest's first line, which it prints once its memory is filled. */
export function isGuestReady(line: string): boolean {
  return line.startsWith('READY ')
}
