/** The test guest: what it does, and what it prints. */
import { consoleDevice, type GuestArchitecture } from './architecture.ts'

/** What the guest does. See guest/load.c. */
export interface GuestLoad {
  /** Working set. @default 64 */
  readonly memoryMebibytes?: number
  /** Pages written per tick. @default 400, with the default tick 2,000 in 100 ms */
  readonly pagesPerTick?: number
  /** @default 20 */
  readonly tickMs?: number
  /** Order in which pages are written. @default 1 */
  readonly seed?: number
  /** The tick at which the guest damages one of its own pages. */
  readonly corruptAtTick?: number
  /** The tick after which the guest does nothing any more. */
  readonly hangAtTick?: number
  readonly exit?: { readonly how: 'poweroff' | 'reboot' | 'panic'; readonly atTick: number }
}

/** The kernel's command line for the demo guest. @throws {RangeError} a number is out of bounds */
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
    // No console output but the load's own; a panic resets the machine, so that it is seen.
    `console=${consoleDevice(architecture)}`,
    'quiet',
    'loglevel=1',
    'panic=-1',
    'nokaslr',
    `load.mib=${memoryMebibytes}`,
    `load.pages=${pagesPerTick}`,
    `load.tick=${tickMs}`,
    `load.seed=${seed}`,
    ...(corruptAtTick === undefined ? [] : [`load.corrupt=${corruptAtTick}`]),
    ...(hangAtTick === undefined ? [] : [`load.hang=${hangAtTick}`]),
    ...(exit ? [`load.exit=${exit.how}@${exit.atTick}`] : []),
  ].join(' ')
}

/** What the guest prints each tick. */
export interface GuestTick {
  readonly tick: number
  /** Errors seen by the guest since it booted. */
  readonly errors: number
  /** Pages written since it booted. */
  readonly pages: number
}

/** @returns undefined if the line is something else */
export function parseGuestTick(line: string): GuestTick | undefined {
  const match = /^tick (\d+) err (\d+) pages (\d+)$/.exec(line)
  if (!match) return undefined
  return { tick: Number(match[1]), errors: Number(match[2]), pages: Number(match[3]) }
}

/** The guest's first line, once its memory is filled. */
export function isGuestReady(line: string): boolean {
  return line.startsWith('READY ')
}
