import type { FromHost, ToHost } from '../host-protocol/host-wire.ts'
import { runsReplacedFiles } from '../replaced-files.ts'
import type { HostedGuest } from './guest-role.ts'
import type { StateReporter } from './state-reporter.ts'

export interface GuestCommandsDeps {
  readonly reporter: Pick<StateReporter, 'qemuPid' | 'notMoved'>
  readonly tell: (message: FromHost) => void
}

/** Carries out `vm migrate`, `vm failover` and `vm verify` in a host process. */
export class GuestCommands {
  readonly #deps: GuestCommandsDeps
  #guest: HostedGuest | undefined
  /** The fencing epoch of the lease that this host holds. */
  #epoch: string | undefined
  /** The last migration request that was attempted. */
  #attempt: string | undefined
  /** Ends the comparison of memory that the daemon has asked for. */
  #verifying: AbortController | undefined

  constructor(deps: GuestCommandsDeps) {
    this.#deps = deps
  }

  /** True from the grant of the VM's lease until this host goes on as a standby. */
  get hasLease(): boolean {
    return this.#epoch !== undefined
  }

  /** Sets the guest that the commands apply to. */
  follow(guest: HostedGuest): void {
    this.#guest = guest
    guest.host.addEventListener('lease', ({ detail }) => (this.#epoch = String(detail.epoch)))
    guest.host.addEventListener('stayed', () => (this.#epoch = undefined))
  }

  /** Migrates the guest. The daemon repeats the request, so each attempt is made only once. */
  async move(move: Extract<ToHost, { readonly type: 'move' }>): Promise<void> {
    const { to, epoch, attempt } = move
    const wish = `${epoch} ${attempt}`
    if (this.#guest === undefined || epoch !== this.#epoch || wish === this.#attempt) return
    this.#attempt = wish
    // A process that runs replaced files ends, so that the daemon starts a current one.
    const own = { pid: process.pid, qemuPid: this.#deps.reporter.qemuPid }
    const isStaying = move.isStaying === true && !(await runsReplacedFiles(own))
    try {
      await this.#guest.host.handOver(to, { isStaying })
    } catch (error) {
      this.#deps.reporter.notMoved(attempt, (error as Error).message)
    }
  }

  /**
   * Crashes this process for `vm failover`. The daemon repeats the request until it succeeds or is
   * withdrawn.
   */
  fail(epoch: string): void {
    const hasStandby = this.#guest?.hasStandby() === true
    // There is no cleanup, so that the standby sees a real crash.
    if (epoch === this.#epoch && hasStandby) process.kill(process.pid, 'SIGKILL')
  }

  /** Compares the guest's memory with its standbys, and tells the daemon the result. */
  async verify({ id, checkpoints }: Extract<ToHost, { readonly type: 'verify' }>): Promise<void> {
    this.#verifying = new AbortController()
    const { signal } = this.#verifying
    const comparing = this.#guest?.verify?.(checkpoints, signal)
    const result = await comparing?.catch(({ message }: Error) => message)
    if (signal.aborted) return
    this.#deps.tell({ type: 'verified', id, result: result ?? 'its memory is not replicated here' })
  }

  cancelVerify(): void {
    this.#verifying?.abort()
  }
}
