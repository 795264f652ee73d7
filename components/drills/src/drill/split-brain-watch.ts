import { GuestLife } from '../demo/guest-life.ts'
import type { CommandResult } from '../node-client.ts'

const POLL_INTERVAL_MS = 20

type Here = NonNullable<CommandResult<'vm.show'>['here']>

/** Watches for split brain: whether the old guest runs after another machine has taken over. */
export class SplitBrainWatch implements Disposable {
  readonly #life: GuestLife
  readonly #timer: NodeJS.Timeout
  #hasRun = false

  /** @param host - the old guest's process and threads. Omit it if there was no takeover. */
  constructor({ qemuPid = 0, vcpuThreads = [] }: Pick<Here, 'qemuPid' | 'vcpuThreads'> = {}) {
    this.#life = new GuestLife(qemuPid, vcpuThreads)
    this.#timer = setInterval(() => {
      this.#hasRun ||= this.#life.hasRun
    }, POLL_INTERVAL_MS)
  }

  get hasRun(): boolean {
    return this.#hasRun || this.#life.hasRun
  }

  [Symbol.dispose](): void {
    clearInterval(this.#timer)
  }
}
