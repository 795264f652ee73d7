/** Reads and writes the records of people, keys, namespaces and the CA. */
import { ConflictError } from '@mycelium/component'
import {
  jsonCodec,
  type NamespaceRecord,
  namespaceStore,
  SignedRecordStore,
  type SignedRecordStoreDeps,
} from '@mycelium/component/records'
import type { AbortOptions, Clock } from '@mycelium/interface'
import { unlessAborted, withTimeout } from '@mycelium/interface/system'
import * as z from 'zod'
import {
  ACCOUNTS_BYTES_MAX,
  ACCOUNTS_KEY,
  CA_KEY,
  KEYS_MAX,
  KEYS_OF_PERSON_MAX,
  PEOPLE_MAX,
} from '../constants.ts'
import { type Accounts, type Key, unlessBlank, validKeys } from '../core/accounts.ts'
import { isBrowser, withBrowser } from '../core/browser-keys.ts'
import { withDueRenewals, withoutSharedSecrets } from '../core/renewals.ts'
import { accountsSchema } from './accounts-schema.ts'
import { NAMESPACED_ACCOUNTS } from './namespaced.ts'

/** How long the leader may take to answer. It outlasts an election. */
const READ_MS_MAX = 5_000
/** How long a caller waits after a read that got no answer. */
const REPEATED_READ_MS_MAX = 1_000

const NO_ACCOUNTS = { version: 1, people: [], keys: [] }

const caSchema = z.looseObject({
  /** Version 2 has an `intermediate`, which an earlier release would not send to clients. */
  version: z.literal([1, 2]),
  /** The certificate that clients trust, as PEM. */
  certificate: z.string(),
  /** The only certificate that the root has signed before its key was discarded, as PEM. */
  intermediate: z.string().optional(),
  /** The private key of the intermediate, or else of the root, sealed for each full node. */
  copies: z.record(z.string(), z.string()),
})
export type CaRecord = z.output<typeof caSchema>

export class AccessStore {
  readonly ca: SignedRecordStore<CaRecord>
  readonly namespaces: SignedRecordStore<NamespaceRecord>
  readonly #accounts: SignedRecordStore<Accounts>
  readonly #clock: Clock
  #isUnanswered = false
  /** The leader's last answer. The mirror lags for seconds if its replica has lost power. */
  #lastRead: Accounts | undefined
  /** The logins that no majority could store. They end when one answers. */
  #unstoredKeys: readonly Key[] = []

  constructor(deps: SignedRecordStoreDeps) {
    this.ca = new SignedRecordStore(deps, { codec: jsonCodec(caSchema), acceptsStale: true })
    this.namespaces = namespaceStore(deps)
    this.#accounts = new SignedRecordStore(deps, {
      ...NAMESPACED_ACCOUNTS.guarded(deps),
      codec: jsonCodec(accountsSchema),
      acceptsStale: true,
    })
    this.#clock = deps.clock
  }

  /** Keeps the last known records up to date, until the results are disposed of. */
  follow(changed: () => void): AsyncDisposable[] {
    return [
      this.#accounts.follow({ key: ACCOUNTS_KEY }, () => {
        this.#lastRead = undefined
        changed()
      }),
      this.ca.follow({ key: CA_KEY }, changed),
    ]
  }

  /** The last known people and keys. */
  get cached(): Accounts {
    const known = this.#lastRead ?? this.#accounts.values[0] ?? NO_ACCOUNTS
    if (this.#unstoredKeys.length === 0) return known
    return { ...known, keys: [...known.keys, ...this.#unstoredKeys] }
  }

  /**
   * Adds a browser's key to {@link cached} only. Whoever is admitted by `cached` may only read, and
   * so the key never allows more, on no other node, and no longer than the majority is missing.
   */
  rememberBrowser(browser: Parameters<typeof withBrowser>[1]): void {
    this.#unstoredKeys = withBrowser(this.#unstoredKeys, browser)
  }

  /** Reads the people and keys as the leader has them. */
  async read(options: AbortOptions): Promise<Accounts> {
    this.#lastRead = (await this.#accounts.read(ACCOUNTS_KEY, options))?.value
    this.#unstoredKeys = []
    return this.#lastRead ?? NO_ACCOUNTS
  }

  /** Reads them within a time limit. Returns undefined if no majority answers. */
  async tryRead(): Promise<Accounts | undefined> {
    const clock = this.#clock
    const ms = this.#isUnanswered ? REPEATED_READ_MS_MAX : READ_MS_MAX
    // The read keeps its full time, so that a slow answer still shows that a majority is back.
    const reading = withTimeout({ clock, ms: READ_MS_MAX }, (signal) => this.read({ signal }))
    void reading.then(
      () => (this.#isUnanswered = false),
      () => (this.#isUnanswered = true),
    )
    const waiting = withTimeout({ clock, ms }, (signal) => unlessAborted(reading, signal))
    return await waiting.catch(() => undefined)
  }

  /** Changes people and keys atomically, and drops invalid keys. `change` may throw to refuse. */
  async change(change: (now: Accounts) => Partial<Accounts>, options: AbortOptions): Promise<void> {
    const decide = (stored: Accounts = NO_ACCOUNTS) => {
      const now = this.#pruned(stored)
      const after = this.#pruned({ ...now, ...change(now) })
      checkLimits(after)
      return { value: unlessBlank(after) }
    }
    await this.#accounts.update(ACCOUNTS_KEY, decide, options)
  }

  /**
   * Stores a new CA, and ends the credentials that depend on the former one, in one transaction.
   * @returns the accounts afterwards, which list what must be renewed
   */
  async replaceCa(value: CaRecord, options: AbortOptions): Promise<Accounts> {
    let after: Accounts = NO_ACCOUNTS
    const change = (stored: Accounts = NO_ACCOUNTS): Accounts | undefined => {
      after = this.#pruned(withoutSharedSecrets(this.#pruned(stored)))
      return unlessBlank(after)
    }
    const decide = async () => ({
      value,
      ...(await this.#accounts.prepare(ACCOUNTS_KEY, change, options)),
    })
    await this.ca.update(CA_KEY, decide, options)
    return after
  }

  #pruned(all: Accounts): Accounts {
    const now = this.#clock.unixMs()
    return withDueRenewals({ ...all, keys: validKeys(all, now) }, now)
  }
}

function checkLimits({ people, keys }: Accounts): void {
  if (people.length > PEOPLE_MAX)
    throw new ConflictError(`a network has at most ${PEOPLE_MAX} people`)
  if (keys.length > KEYS_MAX)
    throw new ConflictError(`a network has at most ${KEYS_MAX} keys and logins`)
  if (JSON.stringify({ people, keys }).length > ACCOUNTS_BYTES_MAX)
    throw new ConflictError(`people and keys have at most ${ACCOUNTS_BYTES_MAX} bytes: remove some`)
  // Browsers and invitations replace older ones, so other keys never prevent a login.
  const lasting = keys.filter((key) => key.kind !== 'invitation' && !isBrowser(key))
  for (const [person, own] of Map.groupBy(lasting, (key) => key.person)) {
    if (person !== undefined && own.length > KEYS_OF_PERSON_MAX)
      throw new ConflictError(`${person} may have at most ${KEYS_OF_PERSON_MAX} keys and logins`)
  }
}
