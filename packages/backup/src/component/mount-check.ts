/** Notices between backups that the target's directory has lost its repository. */
import { type ChildProcess, execFile } from 'node:child_process'
import { join } from 'node:path'
import { type Finding, ReconcileLoop } from '@mycelium/component'
import { CONFIG } from '../target.ts'
import { addressOf } from './address.ts'
import type { Context } from './context.ts'
import { FINDINGS } from './findings.ts'

/** The interval between checks, and the shorter one while the repository is missing. */
const PRESENT_MS = 60_000
const MISSING_MS = 10_000
/** How long a check may take. The sleeping disks of a NAS take seconds to spin up. */
const CHECK_MS_MAX = 30_000

/** Runs only on the node that makes the backups. Its substitutes may lack the directory. */
export class MountCheck {
  readonly #context: Context
  #last:
    | { readonly folder: string; readonly isPresent: boolean; readonly until: number }
    | undefined
  #child: ChildProcess | undefined

  constructor(context: Context) {
    this.#context = context
  }

  get findings(): Finding[] {
    const { folder, isPresent } = this.#last ?? {}
    const isMissing = folder !== undefined && folder === this.#folder && !isPresent
    return isMissing ? [FINDINGS['backup-unmounted']({ folder })] : []
  }

  /** Runs until the component stops. Never rejects. */
  run(): Promise<void> {
    const { clock, stopped: signal } = this.#context
    const init = { name: "backups' mount", signal, intervalMs: MISSING_MS }
    return new ReconcileLoop(this.#context, init).run(async () => {
      const folder = this.#folder
      if (folder === undefined) return void (this.#last = undefined)
      if (this.#last?.folder === folder && clock.now() < this.#last.until) return
      const isPresent = await this.#exists(join(folder, CONFIG))
      this.#last = { folder, isPresent, until: clock.now() + (isPresent ? PRESENT_MS : 0) }
    })
  }

  get #folder(): string | undefined {
    const { store, membership } = this.#context
    const { target } = store.cached
    const address = target?.node === membership.node ? addressOf(target.url) : undefined
    return address?.kind === 'folder' ? address.folder : undefined
  }

  /**
   * Asks only for a name that the kernel has cached, which wakes no disk. A process does that,
   * because a hung mount would block one of the daemon's threads for good.
   */
  async #exists(path: string): Promise<boolean> {
    const { pid, exitCode, signalCode } = this.#child ?? {}
    if (pid !== undefined && exitCode === null && signalCode === null) return false
    const signal = AbortSignal.any([this.#context.stopped, AbortSignal.timeout(CHECK_MS_MAX)])
    return await new Promise((resolve) => {
      this.#child = execFile('/bin/sh', ['-c', 'test -e "$0"', path], { signal }, (error) =>
        resolve(error === null),
      )
    })
  }
}
