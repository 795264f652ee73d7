/** The people and keys of a network, and what a key may do. */
import type { UnixMs } from '@mycelium/interface'
import { commonGrants, type Grants, parseGrants } from './grants.ts'

export interface StoredPassword {
  readonly salt: string
  readonly hash: string
}

export interface Passkey {
  /** The id of the credential, and its public key as SPKI, both in base64url. */
  readonly id: string
  readonly publicKey: string
  /** The only origin at which it is valid, such as `https://garden.local`. */
  readonly origin: string
  readonly addedAtMs: number
}

/** A device of the VPN. */
export interface Device {
  readonly name: string
  /** Its WireGuard key, in base64. */
  readonly publicKey: string
  readonly address: string
}

/** The right of work to act later for a person or a key. It is stored in what it ends with. */
export interface Delegation {
  /** A random id, which the record of the work has too. */
  readonly id: string
  /** It is unique in the network, such as `follow.shop`. */
  readonly purpose: string
}

export interface Person {
  readonly name: string
  readonly grants: readonly string[]
  readonly password?: StoredPassword | undefined
  readonly passkeys?: readonly Passkey[] | undefined
  readonly devices?: readonly Device[] | undefined
  /** Those of work that an earlier release has begun, by a login that it did not record. */
  readonly delegations?: readonly Delegation[] | undefined
}

export interface Key {
  /** The name of a person's key begins with that of the person, as in `ann/ci`. */
  readonly name: string
  /** An invitation can only be exchanged for a login, which has all the grants of its person. */
  readonly kind: 'invitation' | 'login' | 'api'
  /** The SHA-256 of its secret, in hexadecimal, or the fingerprint of an SSH key. */
  readonly hash: string
  /** It is absent for an API key that was made on the local socket. */
  readonly person?: string | undefined
  /** The most that an API key may do. */
  readonly grants?: readonly string[] | undefined
  readonly expiresAtMs?: number | undefined
  readonly delegations?: readonly Delegation[] | undefined
}

/** A credential that a new CA has ended. */
export interface Renewal extends Pick<Key, 'person' | 'grants' | 'expiresAtMs'> {
  readonly kind: 'login' | 'password' | 'api'
  /** The name of the API key, or else of the person. */
  readonly name: string
}

export interface Accounts {
  readonly people: readonly Person[]
  readonly keys: readonly Key[]
  readonly renewals?: readonly Renewal[] | undefined
}

/** Leaves out expired keys, and the code that creates the first person once there is one. */
export function validKeys({ people, keys }: Accounts, now: UnixMs): Key[] {
  const isFirstCode = ({ kind, person }: Key) => kind === 'invitation' && person === undefined
  return keys.filter(
    (key) => now < (key.expiresAtMs ?? Infinity) && !(isFirstCode(key) && people.length > 0),
  )
}

/** Returns what a key may do, which is never more than its person may do now. */
export function grantsOf({ people }: Accounts, { kind, person, grants = [] }: Key): Grants {
  const ofPerson = parseGrants(people.find(({ name }) => name === person)?.grants ?? [])
  switch (kind) {
    case 'invitation':
      return new Map()
    case 'login':
      return ofPerson
    case 'api':
      return person === undefined
        ? parseGrants(grants)
        : commonGrants(parseGrants(grants), ofPerson)
  }
}

/** Returns how messages and the audit log name the holder of a key. */
export function callerNameOf({ kind, name, person = name }: Key): string {
  return kind === 'api' ? `key ${name}` : person
}

export const isEmpty = ({ people, keys }: Accounts): boolean => people.length + keys.length === 0

/** Returns the accounts, or undefined if they need no record. */
export const unlessBlank = (accounts: Accounts): Accounts | undefined =>
  isEmpty(accounts) && !accounts.renewals ? undefined : accounts

/** No secret has such a hash, because those are hexadecimal. */
export const isSshKey = ({ hash }: Key): boolean => hash.startsWith('SHA256:')
