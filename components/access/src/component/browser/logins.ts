/** Logs browsers in by code, password or passkey. Each gets a key of its own, which expires. */
import { type Actor, ConflictError, ForbiddenError, UsageError } from '@mycelium/component'
import { createShortCode, formatJoinCode, parseJoinCode } from '@mycelium/identity'
import type { AbortOptions } from '@mycelium/interface'
import { BROWSER_SECONDS, INVITATION_SECONDS, PASSKEYS_MAX } from '../../constants.ts'
import { type Accounts, type Passkey, type Person, validKeys } from '../../core/accounts.ts'
import { isBrowserOf, withBrowser, withPerson } from '../../core/browser-keys.ts'
import { keyOf } from '../authentication.ts'
import { checkStaleLogins } from '../caller.ts'
import type { Context } from '../context.ts'
import type { NetworkAuthority } from '../network-ca.ts'
import { personIn } from '../find-person.ts'
import { hashOf, newSecret } from '../tokens.ts'
import { Attempts } from './attempts.ts'
import { type Assertion, publicKeyOf, signedChallenge } from './passkeys.ts'
import { checkNewPassword, hashPassword, isPassword, keyedHash } from './passwords.ts'

const FIRST_GRANTS = ['default=admin', 'network=admin']
/** The most challenges that wait for a passkey, and how long each does. */
const CHALLENGES_MAX = 256
const CHALLENGE_MS = 300_000

interface Client extends AbortOptions {
  readonly address: string
}

interface Login extends Client {
  readonly name: string
  readonly by: string
  /** True if no majority answers, so that only this node will know the key. */
  readonly isStale?: boolean
}

interface Credentials {
  readonly name: string
  readonly password: string
}

/** A change of the caller's own credentials, which the current `password` confirms. */
interface CredentialChange {
  readonly password: string
  readonly newPassword?: string | undefined
  readonly addPasskey?: Omit<Passkey, 'addedAtMs'> | undefined
  /** The id of a passkey. */
  readonly removePasskey?: string | undefined
}

/** Each login resolves to the secret of a key, or rejects with `ERR_NODE_FORBIDDEN`. */
export class BrowserLogins {
  readonly #context: Context
  readonly #authority: NetworkAuthority
  readonly #attempts: Attempts
  /** The open challenges, the oldest first. */
  readonly #challenges = new Map<string, { address: string; expiresAt: number }>()

  constructor(context: Context, authority: NetworkAuthority) {
    this.#context = context
    this.#authority = authority
    this.#attempts = new Attempts(context)
  }

  get hasPeople(): boolean {
    return this.#context.store.cached.people.length > 0
  }

  /**
   * Creates a code that sets a person's password, and replaces the former one. Without a person,
   * the code creates the first one, and there is none if the network has a person already.
   */
  async createCode(person: string | undefined, options: AbortOptions): Promise<string | undefined> {
    const { store, random } = this.#context
    if (person === undefined && (await store.read(options)).people.length > 0) return undefined
    const code = createShortCode({ random })
    const key = {
      name: person === undefined ? 'first.code' : `${person}/login.code`,
      kind: 'invitation',
      person,
      hash: keyedHash(this.#hashKey, code),
      expiresAtMs: this.#after(INVITATION_SECONDS),
    } as const
    await store.change((now) => {
      if (person !== undefined) personIn(now, person)
      return { keys: [...now.keys.filter(({ name }) => name !== key.name), key] }
    }, options)
    return code
  }

  /** A code also recovers an account, so it removes the person's passkeys and other browsers. */
  byCode(given: Credentials & { readonly code: string }, client: Client): Promise<string> {
    const { store, clock } = this.#context
    const { name } = given
    const hash = keyedHash(this.#hashKey, normalizeCode(given.code))
    checkNewPassword(given.password)
    const ownerIn = (now: Accounts): Person => {
      const key = validKeys(now, clock.unixMs()).find((one) => one.hash === hash)
      if (key && now.people.length === 0) return { name, grants: FIRST_GRANTS }
      if (key?.person === undefined) throw new ForbiddenError('the code is wrong, used or expired')
      if (key.person !== name) throw new UsageError(`this code is for the name ${key.person}`)
      return personIn(now, name)
    }
    return this.#attempts.run(client, async () => {
      ownerIn(await store.read(client))
      const password = await hashPassword(this.#hashKey, given.password)
      return await this.#admit({ ...client, name, by: 'code' }, (now) => ({
        people: withPerson(now, { ...ownerIn(now), password, passkeys: undefined }),
        keys: now.keys.filter((key) => key.hash !== hash && !isBrowserOf(name, key)),
      }))
    })
  }

  byPassword(given: Credentials, client: Client): Promise<string> {
    const { store } = this.#context
    const { name } = given
    return this.#attempts.run({ ...client, name }, async () => {
      const current = await store.tryRead()
      if (current === undefined) checkStaleLogins(this.#context)
      const confirm = await this.#checkPassword(given, current ?? store.cached)
      const login = { ...client, name, by: 'password', isStale: current === undefined }
      return await this.#admit(login, (now) => confirm(now) && now)
    })
  }

  /** Returns a challenge for one login by passkey at this node. */
  challenge(address: string): string {
    const all = [...this.#challenges]
    const own = all.filter(([, one]) => one.address === address)
    // A flood displaces its own challenges.
    const [oldest = ''] = own[0] ?? all[0] ?? []
    if (all.length >= CHALLENGES_MAX) this.#challenges.delete(oldest)
    const challenge = newSecret()
    this.#challenges.set(challenge, {
      address,
      expiresAt: this.#context.clock.now() + CHALLENGE_MS,
    })
    return challenge
  }

  byPasskey(assertion: Assertion, client: Client): Promise<string> {
    const { store, clock } = this.#context
    const refusal = new ForbiddenError('the passkey is not valid here')
    const signerIn = ({ people }: Accounts): { name: string; challenge: string } => {
      for (const { name, passkeys } of people) {
        const passkey = passkeys?.find(({ id }) => id === assertion.id)
        const challenge = passkey && signedChallenge(passkey, assertion)
        if (challenge !== undefined) return { name, challenge }
      }
      throw refusal
    }
    return this.#attempts.run(client, async () => {
      const current = await store.tryRead()
      if (current === undefined) checkStaleLogins(this.#context)
      const { name, challenge } = signerIn(current ?? store.cached)
      const isOpen = clock.now() < (this.#challenges.get(challenge)?.expiresAt ?? -Infinity)
      this.#challenges.delete(challenge)
      const login = { ...client, name, by: 'passkey', isStale: current === undefined }
      return await this.#admit(login, (now) => {
        if (isOpen && signerIn(now).name === name) return now
        throw refusal
      })
    })
  }

  /** Returns the person who has logged in. @throws {UsageError} for any other caller */
  async personOf(actor: Actor | undefined, options: AbortOptions): Promise<Person> {
    const now = await this.#context.store.read(options)
    const { kind, person } = actor ? keyOf(this.#context, now, actor.keyHash) : {}
    if (kind === 'login' && person !== undefined) return personIn(now, person)
    throw new UsageError('only a person who has logged in has a password and passkeys')
  }

  /** Changes the caller's credentials. A new password logs the person's other browsers out. */
  async change(actor: Actor | undefined, change: CredentialChange, options: AbortOptions) {
    const { password, newPassword, addPasskey, removePasskey } = change
    const { name } = await this.personOf(actor, options)
    if (newPassword !== undefined) checkNewPassword(newPassword)
    if (addPasskey) publicKeyOf(addPasskey)
    await this.#attempts.run({ address: `a login of ${name}` }, async () => {
      const { store } = this.#context
      const confirm = await this.#checkPassword({ name, password }, await store.read(options))
      const replaced = newPassword && { password: await hashPassword(this.#hashKey, newPassword) }
      await store.change((now) => {
        const person = confirm(now)
        const passkeys = (person.passkeys ?? []).filter(({ id }) => id !== removePasskey)
        if (addPasskey) passkeys.push({ ...addPasskey, addedAtMs: this.#after(0) })
        if (passkeys.length > PASSKEYS_MAX)
          throw new ConflictError(`a person has at most ${PASSKEYS_MAX} passkeys`)
        const keys = now.keys.filter(
          (key) => !replaced || key.hash === actor?.keyHash || !isBrowserOf(name, key),
        )
        return { people: withPerson(now, { ...person, ...replaced, passkeys }), keys }
      }, options)
    })
  }

  get #hashKey(): Uint8Array {
    return this.#authority.deriveSecret('hashes of passwords and codes')
  }

  #after(seconds: number): number {
    return Math.floor(this.#context.clock.unixMs()) + seconds * 1_000
  }

  /** Returns a function that finds the person, and throws if the password has changed since. */
  async #checkPassword(
    { name, password }: Credentials,
    accounts: Accounts,
  ): Promise<(now: Accounts) => Person> {
    const find = ({ people }: Accounts) => people.find((one) => one.name === name)
    const refusal = new ForbiddenError('the name or the password is wrong')
    const stored = find(accounts)?.password
    if (!(await isPassword(this.#hashKey, password, stored))) throw refusal
    return (now) => {
      const person = find(now)
      if (person && person.password?.hash === stored?.hash) return person
      throw refusal
    }
  }

  /** Stores a browser's key, in one transaction with `prepare`, which may throw to refuse. */
  async #admit(
    { name, by, isStale, address, ...options }: Login,
    prepare: (now: Accounts) => Accounts,
  ): Promise<string> {
    const { store, audit } = this.#context
    const secret = newSecret()
    const key = { person: name, hash: hashOf(secret), expiresAtMs: this.#after(BROWSER_SECONDS) }
    if (isStale) {
      prepare(store.cached)
      store.rememberBrowser(key)
    } else {
      await store.change((now) => {
        const { people, keys } = prepare(now)
        return { people, keys: withBrowser(keys, key) }
      }, options)
    }
    audit.append({ event: 'access:login', address, detail: { caller: name, by } })
    return secret
  }
}

/** These codes look like join codes, and tolerate the same slips. */
function normalizeCode(typed: string): string {
  try {
    return formatJoinCode(parseJoinCode(typed))
  } catch (cause) {
    throw new UsageError('a code has 12 letters and digits, such as 7QK4-FXM2-91TD', { cause })
  }
}
