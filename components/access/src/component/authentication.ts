/** Finds the caller of a request by its key. What a caller may do is decided in caller.ts. */
import type { IncomingHttpHeaders } from 'node:http'
import { ForbiddenError, NotReadyError } from '@mycelium/component'
import { type Accounts, callerNameOf, grantsOf, type Key, validKeys } from '../core/accounts.ts'
import { parseGrants } from '../core/grants.ts'
import { Caller, type CommandLimit } from './caller.ts'
import type { Context } from './context.ts'
import { hashOf } from './tokens.ts'

/** The most keys in a second that this node does not know, and asks the leader for. */
const LOOKUPS_PER_SECOND_MAX = 8
/** The most commands of one person at a time: half of a node's streams. */
const RUNNING_MAX = 16

/** A caller whom another component has authenticated, and to whom it has given grants. */
export interface KeylessCaller {
  /** Its name for the audit log. It must be one that no person can have. */
  readonly name: string
  readonly address: string
  readonly grants: readonly string[]
}

/** Returns the valid key with this hash. @throws {ForbiddenError} if there is none */
export function keyOf({ clock }: Context, accounts: Accounts, hash: string): Key {
  const key = validKeys(accounts, clock.unixMs()).find((one) => one.hash === hash)
  if (key) return key
  throw new ForbiddenError('the key is unknown, used, expired or revoked', {
    remedy: 'ask for a new one',
  })
}

export class KeyAuthenticator {
  readonly #context: Context
  readonly #limit: CommandLimit = { running: new Map(), runningMax: RUNNING_MAX }
  #lookups = { second: 0, count: 0 }

  constructor(context: Context) {
    this.#context = context
  }

  /** Returns the caller, or audits the request and rejects with `ERR_NODE_FORBIDDEN`. */
  async authenticate(headers: IncomingHttpHeaders, address: string): Promise<Caller> {
    const [, secret] = /^Bearer +([\w-]{43})$/i.exec(headers.authorization ?? '') ?? []
    return await this.callerOf(secret && hashOf(secret), address)
  }

  /** Returns whether there is a key with this hash, as far as this node can tell. */
  async knows(keyHash: string): Promise<boolean> {
    const { store } = this.#context
    const isIn = (known?: Accounts) => known?.keys.some(({ hash }) => hash === keyHash) ?? false
    return isIn(store.cached) || (this.#mayLookUp(keyHash) && isIn(await store.tryRead()))
  }

  /** Like {@link authenticate}, for a caller who has proved to hold the key with this hash. */
  async callerOf(
    keyHash: string | undefined,
    address: string,
    limit: CommandLimit = this.#limit,
  ): Promise<Caller> {
    const context = this.#context
    try {
      if (keyHash === undefined)
        throw new ForbiddenError('the request has no key', { remedy: 'mycelium login' })
      const current = this.#mayLookUp(keyHash) ? await context.store.tryRead() : undefined
      // A browser forgets a key that is refused, so only the leader's state may call it unknown.
      if (!current && !context.store.cached.keys.some(({ hash }) => hash === keyHash))
        throw new NotReadyError('this node cannot check the key now', { fix: 'try again' })
      const key = keyOf(context, current ?? context.store.cached, keyHash)
      return new Caller(
        { ...context, ...limit },
        {
          name: callerNameOf(key),
          owner: key.person ?? callerNameOf(key),
          keyHash,
          address,
          current,
          grantsIn: (accounts) => grantsOf(accounts, keyOf(context, accounts, keyHash)),
        },
      )
    } catch (error) {
      context.audit.append({
        event: 'access:refused',
        address,
        reason: 'no valid key',
        isStranger: true,
      })
      throw error
    }
  }

  /** Returns a caller without a key, who can therefore neither see nor create any. */
  async callerWith({ name, address, grants }: KeylessCaller): Promise<Caller> {
    const current = await this.#context.store.tryRead()
    return new Caller(
      { ...this.#context, ...this.#limit },
      { name, owner: name, keyHash: '', address, current, grantsIn: () => parseGrants(grants) },
    )
  }

  /** A key may be newer than this node's copy, but strangers must not keep the leader busy. */
  #mayLookUp(hash: string): boolean {
    const { store, clock } = this.#context
    if (store.cached.keys.some((key) => key.hash === hash)) return true
    const second = Math.floor(clock.now() / 1_000)
    if (second !== this.#lookups.second) this.#lookups = { second, count: 0 }
    return ++this.#lookups.count <= LOOKUPS_PER_SECOND_MAX
  }
}
