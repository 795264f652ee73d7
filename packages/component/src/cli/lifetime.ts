import { PARENT_POLL_MS } from '../constants.ts'
import { EndedError, type EndCause } from '../errors.ts'

/** The process-wide shutdown controller, shared by all callers. */
let end: AbortController | undefined

/** Set if this process runs as a service. */
let service: ServiceInit | undefined

export interface ServiceInit {
  /**
   * If true, only an explicit signal stops the service. It survives the loss of its parent, of its
   * terminal (unless it logs there) and of its output's reader, as an init system, nohup(1) and
   * setsid(1) expect.
   */
  readonly isDetached: boolean
}

/**
 * Returns the shutdown signal of this process. It aborts once, with an {@link EndedError} as its
 * reason, when the first of these happens:
 * - SIGINT, SIGTERM or SIGHUP arrives.
 * - Standard output or standard error is closed or cannot be written (noticed at the next write).
 * - The parent process exits (a killed npm sends no signal to its children).
 *
 * The caller must then exit promptly, because the default action of these signals is disabled
 * permanently. Later signals are ignored: under npm, Ctrl-C arrives twice (from the terminal and
 * forwarded by npm), and the second must not interrupt the shutdown.
 *
 * It does not keep the process alive. Every call returns the same signal.
 */
export function untilEnd(): AbortSignal {
  end ??= watch()
  return end.signal
}

/**
 * Marks this process as a service, for which a requested shutdown is a success. From then on,
 * writes to closed pipes are lost but are no reason to exit.
 *
 * @returns the signal of {@link untilEnd}
 */
export function serveUntilEnd(init: ServiceInit): AbortSignal {
  service = init
  return untilEnd()
}

/** Returns whether this process is a service that was asked to stop, which is not a failure. */
export function isServedToItsEnd(): boolean {
  return service !== undefined && end?.signal.aborted === true && isOrder(end.signal.reason)
}

function isOrder(reason: unknown): boolean {
  return (
    reason instanceof EndedError && (reason.endedBy === 'SIGTERM' || reason.endedBy === 'SIGINT')
  )
}

/**
 * Returns whether a detached service keeps running after this event. Node forgets that nohup(1)
 * ignored SIGHUP, so the log's destination decides.
 */
function isOutlived(cause: EndCause): boolean {
  if (service?.isDetached !== true) return false
  if (cause === 'SIGHUP') return !process.stderr.isTTY
  return cause !== 'SIGTERM' && cause !== 'SIGINT'
}

function watch(): AbortController {
  const controller = new AbortController()
  const endBy = (cause: EndCause): void => {
    if (isOutlived(cause)) return
    if (!controller.signal.aborted) controller.abort(new EndedError(cause))
  }
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) {
    process.on(signal, () => {
      endBy(signal)
    })
  }
  for (const stream of [process.stdout, process.stderr]) {
    // A listener for 'error' also keeps EPIPE from ending the process before it has cleaned up.
    stream.on('error', ({ code }: NodeJS.ErrnoException) => {
      endBy(code === 'EPIPE' ? 'output closed' : 'output failed')
    })
    stream.on('close', () => {
      endBy('output closed')
    })
  }
  const parent = process.ppid
  const poll = setInterval(() => {
    // A service that outlives its parent need not wake up for this.
    if (process.ppid === parent && !isOutlived('parent gone')) return
    clearInterval(poll)
    endBy('parent gone')
  }, PARENT_POLL_MS)
  poll.unref()
  return controller
}
