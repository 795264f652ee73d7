import type { Clock } from '@mycelium/interface'
import { DiskError, GuestEndedError } from './errors.ts'
import type { EndophyteEvents, MachineFault } from './host-types.ts'
import type { Machine } from './machine.ts'
import { sleep } from './sleep.ts'

const CHECK_MS = 1_000
/** The intervals while a fault is absent. The check of a disk takes four calls on other threads. */
const HEALTHY_MS: Readonly<Record<MachineFault, number>> = {
  'disk-missing': 3 * CHECK_MS,
  'qemu-hung': CHECK_MS,
}

export interface WatchFaultsDeps {
  readonly machine: Pick<Machine, 'disk' | 'isHung'>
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
  void watch(deps, 'qemu-hung', () => machine.isHung())
  if (disk) void watch(deps, 'disk-missing', () => disk.isMissing())
}

async function watch(
  { clock, signal, emit, found }: WatchFaultsDeps,
  name: MachineFault,
  check: () => Promise<boolean>,
): Promise<void> {
  let wasPresent = false
  for (;;) {
    // Whole seconds let the periodic work of a process share one wake-up.
    const ms: number = wasPresent ? CHECK_MS : HEALTHY_MS[name]
    await sleep(clock, ms - (clock.now() % CHECK_MS), signal)
    const isPresent = !signal.aborted && (await check())
    if (signal.aborted) return
    if (isPresent !== wasPresent) emit('fault', { name, isPresent })
    wasPresent = isPresent
    if (isPresent) found(name, REASONS[name]())
  }
}
