/**
 * The SSH keys of people. Each is a login whose hash is the key's fingerprint, so it ends with its
 * person.
 */
import {
  type ActorOptions,
  ConflictError,
  ForbiddenError,
  type RemoteCaller,
  UsageError,
} from '@mycelium/component'
import { type Accounts, grantsOf, isSshKey, type Key } from '../core/accounts.ts'
import { isBrowser } from '../core/browser-keys.ts'
import { hasRole, NETWORK } from '../core/grants.ts'
import type { KeyAuthenticator } from './authentication.ts'
import type { CommandLimit } from './caller.ts'
import type { Context } from './context.ts'
import { managedKeys, ownKey } from './own-keys.ts'
import { personIn } from './find-person.ts'
import { hashOf } from './tokens.ts'

type Fingerprint = `SHA256:${string}`

interface SshKey {
  readonly name: string
  readonly fingerprint: string
}

interface NewSshKey {
  readonly person: string
  /** The end of its name, such as `laptop`. */
  readonly label?: string | undefined
  readonly fingerprint: Fingerprint
}

export class SshKeys {
  readonly #context: Context
  readonly #keys: KeyAuthenticator

  constructor(context: Context, keys: KeyAuthenticator) {
    this.#context = context
    this.#keys = keys
  }

  /** Returns whether a person has this key. It asks the leader only for an unknown one. */
  has(fingerprint: Fingerprint): Promise<boolean> {
    return this.#keys.knows(fingerprint)
  }

  /**
   * Returns the caller of one command. The client must have proved that it has the private key.
   * @param limit - counts the command in place of the usual limit
   */
  callerOf(fingerprint: Fingerprint, address: string, limit?: CommandLimit): Promise<RemoteCaller> {
    return this.#keys.callerOf(fingerprint, address, limit)
  }

  /** Adds a key. People may add their own, and admins of the network anyone's. */
  async add({ person, label, fingerprint }: NewSshKey, options: ActorOptions): Promise<SshKey> {
    const name = `${person}/ssh.${label ?? hashOf(fingerprint).slice(0, 8)}`
    await this.#context.store.change((now) => {
      if (options.actor) checkAdder(now, ownKey(this.#context, now, options), person)
      personIn(now, person)
      const others = now.keys.filter((key) => key.name !== name || key.hash !== fingerprint)
      if (others.some(({ hash }) => hash === fingerprint))
        throw new ConflictError(
          'this key has been added already, under another name or for another person',
          { remedy: `mycelium ssh remove ${fingerprint}` },
        )
      if (others.some((key) => key.name === name))
        throw new ConflictError(`there is a key ${name} already`)
      if (others.length < now.keys.length) return {}
      return { keys: [...others, { name, kind: 'login', hash: fingerprint, person }] }
    }, options)
    return { name, fingerprint }
  }

  /** Lists the keys that the caller may remove. */
  async list(options: ActorOptions): Promise<SshKey[]> {
    const keys = this.#managed(await this.#context.store.read(options), options)
    return keys.map(({ name, hash }) => ({ name, fingerprint: hash }))
  }

  /** Removes the key that has this name or fingerprint. */
  async remove(given: string, options: ActorOptions): Promise<void> {
    await this.#context.store.change((now) => {
      const key = this.#managed(now, options).find(({ name, hash }) => [name, hash].includes(given))
      if (key) return { keys: now.keys.filter((one) => one !== key) }
      throw new UsageError(`there is no SSH key ${given}: see mycelium ssh list`)
    }, options)
  }

  #managed(now: Accounts, options: ActorOptions): Key[] {
    return managedKeys(this.#context, now, options).filter(isSshKey)
  }
}

/** A login outlives an API key, so only one that may invite people anyway may add it. */
function checkAdder(now: Accounts, adder: Key, person: string): void {
  if (isBrowser(adder)) throw new ForbiddenError('a browser may not add keys')
  if (adder.kind === 'login' && adder.person === person) return
  if (hasRole(grantsOf(now, adder), NETWORK, 'admin')) return
  throw new ForbiddenError(`only ${person} and admins of the network may add this key`)
}
