import type { Clock } from '@mycelium/interface'
import { pause } from '@mycelium/interface/system'
import { DiskError, GuestEndedError } from './errors.ts'
import type { EndophyteEvents, MachineFault } from './host-types.ts'
import type { Machine } from './machine/machine.ts'

const CHECK_MS = 1_000
/**
 * The intervals while there is no sign of a fault. Each check wakes several threads, and files that
 * were removed go on working while they are open.
 */
const HEALTHY_MS: Readonly<Record<MachineFault, number>> = {
  'qemu-hung': 3_000,
  'disk-missing': 9_000,
}

export interface WatchFaultsDeps {
  readonly machine: Pick<Machine, 'disk' | 'isHung' | 'isStuck'>
  readonly clock: Clock
  readonly signal: AbortSignal
  emit(name: 'fault', detail: EndophyteEvents['fault']): void
  /** Called after each check that finds the fault, with the error to use if the host ends. */
  found(fault: MachineFault, reason: Error): void
}

const REASONS: Readonly<Record<MachineFault, () => Error>> = {
  'disk-missing': () => new DiskError('the files of the disk were removed or replaced'),
  'qemu-hung': () => new GuestEndedError('QEMU hung, and was ended'),
}

/** Checks a started machine until `signal` aborts. A fault is checked once a second. */
export function watchFaults(deps: WatchFaultsDeps): void {
  const { machine } = deps
  const { disk } = machine
  // Each fault has its own loop, because the check of a hung disk never returns.
  void watch(
    deps,
    'qemu-hung',
    () => machine.isHung(),
    () => machine.isStuck?.() ?? true,
  )
  if (disk) void watch(deps, 'disk-missing', () => disk.isMissing())
}

async function watch(
  { clock, signal, emit, found }: WatchFaultsDeps,
  name: MachineFault,
  check: () => Promise<boolean>,
  isSuspected: () => boolean = () => false,
): Promise<void> {
  let wasPresent = false
  for (;;) {
    // Multiples of the interval let the checks share one wake-up.
    const ms: number = wasPresent || isSuspected() ? CHECK_MS : HEALTHY_MS[name]
    await pause(ms - (clock.now() % ms), signal, clock)
    const isPresent = !signal.aborted && (await check())
    if (signal.aborted) return
    if (isPresent !== wasPresent) emit('fault', { name, isPresent })
    wasPresent = isPresent
    if (isPresent) found(name, REASONS[name]())
  }
}
