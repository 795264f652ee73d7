/** Stands in for what a daemon gives the components: settings, releases and a loader. */
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import {
  type Component,
  type ComponentLoader,
  type Configuration,
  ConflictError,
  type NetworkSettings,
  type NodeContext,
  type ReleaseLedger,
  type Releases,
  type SharedState,
  type StoredFormats,
  type Supplier,
  UsageError,
} from '@mycelium/component'
import { confirmTry, spendTry, type TryLedger } from '@mycelium/component/core'
import { createKey } from '@mycelium/component/signed'

/** The key that all machines trust at first. */
export const KEY = createKey()
/** The version of the program that is installed on all machines. */
export const INSTALLED = '0.0.0'
/** Only `logLevel` changes without a restart, and `address` differs on each machine. */
const SETTINGS = ['cacheSize', 'logLevel', 'address']

/** What outlasts the daemons of one machine. */
export class Machine {
  settings: TryLedger<NetworkSettings> = { good: { revision: 0, values: {} } }
  releases: ReleaseLedger = { good: undefined }
  trustedKeys = [KEY.publicKey]
  /** Why its tries of settings, releases and components fail, if they do. */
  failure: string | undefined
  /** The error that its components from the network have thrown, if any. */
  uncaught: string | undefined
  /** The modules of the components from the network that run here. */
  readonly loaded = new Set<string>()
  supplier: Supplier | undefined
  /** The context of a component that needs the shared state. */
  stateContext: (NodeContext & SharedState) | undefined
  lastingFormats: StoredFormats = {}
  readonly dataFolder: string
  readonly #restart: (whileDown: () => void) => void
  #isInTry = false

  /** @param restart - ends the daemon, and calls its argument before it starts the next */
  constructor(dataFolder: string, restart: (whileDown: () => void) => void) {
    this.dataFolder = dataFolder
    this.#restart = restart
  }

  get version(): string {
    return this.releases.good?.version ?? INSTALLED
  }

  get context(): Partial<NodeContext> {
    const [configuration, releases] = [this.#configuration(), this.#releases()]
    return { configuration, releases, loader: this.#loader(), version: this.version }
  }

  #try<Value>(
    ledger: TryLedger<Value>,
    id: string,
    value: Value,
    store: (next: TryLedger<Value>) => void,
  ): void {
    if (this.#isInTry) return
    this.#isInTry = true
    this.#restart(() => {
      store(this.failure ? spendTry(ledger, id, this.failure) : confirmTry(id, value))
      this.#isInTry = false
    })
  }

  #configuration(): Configuration {
    const ledger = (): TryLedger<NetworkSettings> => this.settings
    return {
      get ledger() {
        return ledger()
      },
      isTrial: false,
      settingOf: (key) => {
        if (!SETTINGS.includes(key)) throw new UsageError(`there is no setting ${key}`)
        return { key, isPerNode: key === 'address', parse: (text) => text }
      },
      check: async ({ cacheSize }) => {
        if (cacheSize === '0') throw new UsageError('cacheSize must be positive')
      },
      effectOf: ({ values }) => ({
        needsRestart: values['cacheSize'] !== ledger().good.values['cacheSize'],
        notes: [],
      }),
      adopt: async (good) => void (this.settings = { ...ledger(), good }),
      restartToTry: async ({ id, settings }) =>
        this.#try(ledger(), id, settings, (next) => (this.settings = next)),
    }
  }

  #releases(): Releases {
    const [ledger, isInTry] = [() => this.releases, () => this.#isInTry]
    const store = (change: Partial<ReleaseLedger>): void =>
      void (this.releases = { ...ledger(), ...change })
    return {
      folder: join(this.dataFolder, 'releases'),
      installedVersion: INSTALLED,
      running: ledger().good,
      get ledger() {
        return ledger()
      },
      get isInTry() {
        return isInTry()
      },
      trusted: async () => ({ keys: this.trustedKeys, needed: 1 }),
      check: async () => {},
      formatsOf: async () => undefined,
      lastingFormats: () => this.lastingFormats,
      raiseFloor: async (floor) => store({ floor }),
      restartToTry: async ({ id, release }) => this.#try(ledger(), id, release, store),
    }
  }

  #loader(): ComponentLoader {
    const uncaught = (): string | undefined => this.uncaught
    return {
      load: async ({ file }) => {
        if (this.failure) throw new ConflictError(this.failure)
        const { component } = (await import(pathToFileURL(file).href)) as { component: Component }
        this.loaded.add(file)
        return {
          outline: { startsAlways: component.starts === 'always', commands: {} },
          isBusy: false,
          failedCheck: undefined,
          get uncaught() {
            return uncaught()
          },
          [Symbol.asyncDispose]: async () => void this.loaded.delete(file),
        }
      },
    }
  }
}
