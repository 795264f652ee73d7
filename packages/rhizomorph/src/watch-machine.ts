import { connect } from 'node:net'
import type { Clock, Defaulted, MonotonicMs } from '@mycelium/interface'
import { checkFactory, checkType } from '@mycelium/interface/arguments'
import { withClock } from '@mycelium/interface/system'
import { ProbeDetector, type ProbeDetectorInit } from './core/probe-detector.ts'

/** How long a probe may wait for its answer. After that the kernel would send it again. */
const PROBE_MS_MAX = 950

/** A TCP port on which the watched process listens. `host` is an IP address. */
export interface ProbeTarget {
  readonly host: string
  readonly port: number
}

export interface WatchMachineDeps {
  readonly clock: Clock
  /** Returns the ports to probe. A probe is answered if any of them accepts a connection. */
  targets(): readonly ProbeTarget[]
  /**
   * Returns when a message of the watched process last arrived.
   * @default never, so that the machine is probed every `quietMs`
   */
  heardAt?(): MonotonicMs | undefined
  /**
   * Takes a function to call when `heardAt` has changed, in place of an earlier one. The watch then
   * postpones its timer, which otherwise wakes the process every `quietMs` to read `heardAt`.
   */
  onHeard?(listener: () => void): void
  /** Called whenever the machine's kernel has answered a probe. */
  answered?(): void
  /** Called when the machine goes down, and when it responds again. */
  changed(isDown: boolean): void
}

export interface WatchMachineInit extends ProbeDetectorInit {
  /** Ends the watch. */
  readonly signal: AbortSignal
}

export interface MachineWatch {
  /**
   * Says whether something else, such as a keep-alive that several processes share, has heard the
   * machine within `quietMs`. While it has, the silence of the watched process starts no probes.
   */
  setHeardElsewhere(isHeard: boolean): void
}

/**
 * Reports within a fraction of a second that another process has lost its machine, its network or
 * its life. A process that is only busy or paused is never reported, because its kernel still
 * accepts connections. Neither is one that no probe has ever reached.
 */
export function watchMachine(
  deps: Defaulted<WatchMachineDeps>,
  init: WatchMachineInit,
): MachineWatch {
  const optional = { heardAt: 'function?', onHeard: 'function?', answered: 'function?' } as const
  checkFactory(
    'watchMachine',
    [deps, { targets: 'function', ...optional, changed: 'function' }],
    [init, { quietMs: 'number', probes: 'number', losses: 'object?', signal: 'signal' }],
  )
  if (init.losses) checkType('losses', init.losses, ['countAt'])
  const { clock } = withClock(deps)
  checkType('clock', clock, ['now', 'schedule'])
  const { signal } = init
  const detector = new ProbeDetector(init)
  let wasDown = false
  let timerAt: MonotonicMs = -Infinity
  let cancelTimer = (): void => {}

  const settle = (): void => {
    cancelTimer()
    if (signal.aborted) return
    timerAt = detector.nextDeadline()
    // The tick waits for one turn of I/O, so that it knows what arrived while this process paused.
    cancelTimer = clock.schedule(timerAt, () => {
      const dueAt = clock.now()
      setImmediate(() => setImmediate(tick, dueAt))
    })
    if (detector.isDown !== wasDown) deps.changed((wasDown = detector.isDown))
  }
  const tick = (dueAt: MonotonicMs): void => {
    if (signal.aborted) return
    detector.heard(deps.heardAt?.() ?? -Infinity)
    const sentAt = clock.now()
    if (dueAt >= detector.nextDeadline() && detector.tick(sentAt)) {
      probe(deps.targets(), () => {
        detector.answered(sentAt, clock.now())
        settle()
        if (!signal.aborted) deps.answered?.()
      })
    }
    settle()
  }
  signal.addEventListener('abort', () => cancelTimer(), { once: true })
  tick(clock.now())
  deps.onHeard?.(() => {
    const at = deps.heardAt?.() ?? -Infinity
    // A stream of messages moves the timer only twice in `quietMs`.
    if (!detector.isAtRest || at + init.quietMs / 2 < timerAt) return
    detector.heard(at)
    if (detector.nextDeadline() > timerAt) settle()
  })
  return {
    setHeardElsewhere(isHeard) {
      checkType('isHeard', isHeard, 'boolean')
      if (isHeard === detector.isHeardElsewhere) return
      detector.isHeardElsewhere = isHeard
      settle()
    },
  }
}

/** Connects to all targets, and calls `answered` once if any accepts. It sends no data. */
function probe(targets: readonly ProbeTarget[], answered: () => void): void {
  let isAnswered = false
  for (const { host, port } of targets) {
    const socket = connect({ host, port, timeout: PROBE_MS_MAX }, () => {
      socket.resetAndDestroy() // A reset leaves no socket in TIME-WAIT.
      if (!isAnswered) answered()
      isAnswered = true
    })
    socket.unref()
    socket.on('timeout', () => socket.destroy())
    socket.on('error', () => {}) // A refusal is no answer: the process is gone.
  }
}
