import { join } from 'node:path'
import type {
  Paths,
  Release,
  ReleaseLedger,
  Releases,
  ReleaseTry,
  StoredFormats,
  TrustedKeys,
} from '@mycelium/component'
import { compareVersions, confirmTry, spendTry } from '@mycelium/component/core'
import type { Logger } from '@mycelium/interface'
import { messageOf } from '@mycelium/interface/errors'
import { Serial } from '@mycelium/interface/serial'
import { readReleaseLedger, slotsIn, writeReleaseLedger } from './ledger.ts'
import { type Launch, type OwnProgram, type Program, programIn } from './programs.ts'
import { commonFormats, findSlot, readFormats, readLaterFormats } from './stored-formats.ts'

export interface DaemonReleasesDeps {
  readonly logger: Logger
  readonly program: OwnProgram
  /** Stops the daemon and runs a try that is already spent. Without it, every try fails. */
  readonly restart?: (order: ReleaseTry) => void
}

export interface DaemonReleasesInit {
  readonly paths: Paths
  readonly version: string
}

/** The releases of one process, which may run several daemons in a row. */
export class DaemonReleases implements Releases {
  readonly #deps: DaemonReleasesDeps
  readonly #init: DaemonReleasesInit
  readonly #launch: Launch
  readonly #writes = new Serial()
  readonly folder: string
  readonly installedVersion: string
  readonly running: Release | undefined
  #ledger: ReleaseLedger
  /** They are read once, because an update of the package replaces the file under this process. */
  #ownLaterFormats: StoredFormats | undefined
  /** The last reading. One that has failed has no formats, and is repeated. */
  #lasting: { readonly floor: string | undefined; readonly formats?: StoredFormats } | undefined
  isInTry: boolean

  constructor(deps: DaemonReleasesDeps, init: DaemonReleasesInit) {
    this.#deps = deps
    this.#init = init
    this.#launch = deps.program.launch
    this.running = this.#launch.release
    this.isInTry = this.#launch.passedTry !== undefined
    this.folder = slotsIn(init.paths)
    this.installedVersion = this.running ? this.#launch.installed.version : init.version
    this.#ledger = readReleaseLedger(init.paths)
  }

  get ledger(): ReleaseLedger {
    return this.#ledger
  }

  async trusted(): Promise<TrustedKeys> {
    return await this.#deps.program.trustedKeysOf(this.#init.paths)
  }

  programOf(release: Release | undefined): Program {
    const { installed } = this.#launch
    return release ? programIn(join(this.folder, release.id), installed) : installed
  }

  async check(release: Release): Promise<void> {
    const { checkSlot } = await import('./check-slot.ts')
    await checkSlot(this.#deps.program, this.#init.paths, release)
  }

  async formatsOf(release: Release | undefined): ReturnType<Releases['formatsOf']> {
    return await readFormats(this.#packageOf(release))
  }

  laterFormatsOf(release: Release | undefined): StoredFormats {
    if (release?.id !== this.running?.id) return readLaterFormats(this.#packageOf(release))
    return (this.#ownLaterFormats ??= readLaterFormats(this.#packageOf(release)))
  }

  lastingFormats(): StoredFormats {
    const { floor } = this.#ledger
    const known = this.#lasting?.floor === floor ? this.#lasting : undefined
    if (known?.formats) return known.formats
    try {
      const formats = this.#readLastingFormats(floor)
      this.#lasting = { floor, formats }
      return formats
    } catch (error) {
      if (!known)
        this.#deps.logger.log('warn', 'failed to read the formats of a release', { error })
      this.#lasting = { floor }
      return {}
    }
  }

  async raiseFloor(floor: string): Promise<void> {
    if (compareVersions(floor, this.#ledger.floor ?? '0.0.0') > 0)
      await this.#store((now) => ({ ...now, floor }))
  }

  async restartToTry(order: ReleaseTry): Promise<void> {
    const { restart } = this.#deps
    if (this.isInTry) return
    if (order.release?.id === this.running?.id) return await this.#pass(order.id)
    if (restart === undefined)
      return await this.fail(order.id, 'its daemon cannot restart itself, as under up --dev')
    const refusal = order.release && (await this.check(order.release).catch(messageOf))
    if (refusal !== undefined) return await this.fail(order.id, refusal)
    this.isInTry = true
    try {
      await this.#store((now) => ({ ...now, ...spendTry(now, order.id) }))
    } catch (error) {
      return await this.fail(order.id, `it could not record the try: ${messageOf(error)}`)
    }
    restart(order)
  }

  /** Makes this program the good one, if it was started after its try. Call it once it runs. */
  async confirm(): Promise<void> {
    const { passedTry } = this.#launch
    if (passedTry === undefined) return
    await this.#pass(passedTry)
    this.#deps.logger.log('info', 'release confirmed', { version: this.#init.version })
  }

  async fail(id: string, failure: string): Promise<void> {
    await this.#end((now) => ({ ...now, ...spendTry(now, id, failure) }))
  }

  #packageOf(release: Release | undefined): Program | URL {
    const isOwn = (release ?? this.running) === undefined
    return isOwn ? this.#deps.program.packageUrl : this.programOf(release)
  }

  /** A machine takes no release that is older than its floor, or than its installed program. */
  #readLastingFormats(floor: string = '0.0.0'): StoredFormats {
    const own = this.laterFormatsOf(this.running)
    if (this.running === undefined || compareVersions(this.running.version, floor) <= 0) return own
    const isFloorNewer = compareVersions(floor, this.installedVersion) > 0
    const oldest = isFloorNewer ? findSlot(this.folder, floor) : undefined
    return commonFormats(own, this.laterFormatsOf(oldest))
  }

  async #pass(id: string): Promise<void> {
    await this.#end((now) => ({ ...now, ...confirmTry(id, this.running) }))
  }

  /** Records an outcome. A disk that refuses it must not keep the node down. */
  async #end(change: (now: ReleaseLedger) => ReleaseLedger): Promise<void> {
    await this.#store(change).catch((error: unknown) => {
      this.#deps.logger.log('warn', 'failed to save the outcome of a try', { error })
      this.#ledger = change(this.#ledger)
    })
    this.isInTry = false
  }

  async #store(change: (now: ReleaseLedger) => ReleaseLedger): Promise<void> {
    await this.#writes.run(async () => {
      const next = change(this.#ledger)
      await writeReleaseLedger(this.#init.paths, next)
      this.#ledger = next
    })
  }
}
