import { GuestLife } from '../demo/guest-life.ts'
import type { CommandResult } from '../node-client.ts'

/** Between two looks. */
const POLL_INTERVAL_MS = 20

type Here = NonNullable<CommandResult<'vm.show'>['here']>

/** Looks whether the copy of a guest that another machine has taken over runs once more. */
export class CopyWatch implements Disposable {
  readonly #life: GuestLife
  readonly #timer: NodeJS.Timeout
  #hasRun = false

  /** @param host - of that copy; nothing: nobody took it over */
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
