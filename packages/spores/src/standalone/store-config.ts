/** Validates the options of `openStore`. */
import { isIPv6 } from 'node:net'
import { resolve } from 'node:path'
import { checkRange, type Logger, type NodeId } from '@mycelium/interface'
import { checkFields, checkOptions, checkType, type Shape } from '@mycelium/interface/arguments'
import { LEARNERS_MAX, VOTERS_MAX } from '../constants.ts'
import { QUOTA_BYTES_MAX, QUOTA_BYTES_MIN } from '../core/protocol/extensions.ts'
import { votersWanted } from '../core/membership/plan-members.ts'
import type { StoreOptions, StoreWitness } from './store-types.ts'

/** Every member is a replica. */
export const MEMBERS_MAX: number = VOTERS_MAX + LEARNERS_MAX
/** As many hexadecimal digits hold 128 bits. */
const SECRET_LENGTH_MIN = 32
/** This refuses secrets such as a repeated word. Random hexadecimal digits practically pass. */
const SECRET_CHARACTERS_MIN = 8
/** An address is also a node id, which has to fit into a Raft id together with a disk id. */
const ADDRESS_LENGTH_MAX = 90
const ADDRESS = /^(?:\[(?<ipv6>[^\]]+)\]|(?<name>[\w.-]+)):(?<port>[1-9]\d{0,4})$/
const WILDCARDS = new Set(['0.0.0.0', '::'])

const OPTIONS: Shape<StoreOptions> = {
  directory: 'string',
  listen: 'string',
  address: 'string?',
  members: 'array',
  secret: 'string',
  quotaBytes: 'number?',
  witness: 'object?',
  logger: 'object?',
  signal: 'signal?',
}

export interface HostPort {
  readonly host: string
  readonly port: number
}

export interface StoreConfig {
  readonly directory: string
  readonly listen: HostPort
  readonly self: NodeId
  /** All members, sorted. */
  readonly members: readonly NodeId[]
  readonly secret: string
  readonly quotaBytes: number | undefined
  /** The number of voters that this list and witness allow. */
  readonly votersMax: number
  readonly witness: StoreWitness | undefined
  readonly logger: Logger
}

/**
 * @throws {TypeError} if an option is unknown, missing or malformed
 * @throws {RangeError} if the secret is weak, or there are no members or too many
 */
export function resolveStoreConfig(options: StoreOptions): StoreConfig {
  checkType('options', options, 'object')
  checkOptions('openStore', options, OPTIONS)
  const logger = options.logger ?? { log: (): void => {} }
  checkType('logger', logger, ['log'])
  if (options.directory === '') throw new TypeError('directory must be a path, got ""')
  const listen = parseAddress('listen', options.listen)
  const members = checkMembers(options.members)
  const self = (options.address ?? options.listen) as NodeId
  const secret = checkSecret(options.secret ?? '')
  const quotaBytes = options.quotaBytes ?? undefined
  checkRange('quotaBytes', quotaBytes ?? QUOTA_BYTES_MIN, [QUOTA_BYTES_MIN, QUOTA_BYTES_MAX])
  const witness = options.witness ?? undefined
  if (witness !== undefined) {
    checkType('witness', witness, ['create', 'read', 'write', 'remove'])
    checkFields('witness', witness, { url: 'string' })
  }
  const seats = witness !== undefined && members.length === 2 ? 3 : members.length
  const votersMax = votersWanted(seats, VOTERS_MAX)
  const directory = resolve(options.directory)
  return { directory, listen, self, members, secret, quotaBytes, votersMax, witness, logger }
}

/** @throws {TypeError} unless the text is `HOST:PORT` */
export function parseAddress(name: string, text: string): HostPort {
  checkType(name, text, 'string')
  const address = addressIn(text)
  if (address !== undefined) return address
  const form = `HOST:PORT, with a port of 1 to 65535 and at most ${ADDRESS_LENGTH_MAX} characters`
  throw new TypeError(`${name} must be ${form}, got ${JSON.stringify(text.slice(0, 100))}`)
}

/** Returns `undefined` unless the text is `HOST:PORT`. */
export function addressIn(text: string): HostPort | undefined {
  const groups = text.length > ADDRESS_LENGTH_MAX ? undefined : ADDRESS.exec(text)?.groups
  const { ipv6, name: host = ipv6, port } = groups ?? {}
  if (host === undefined || (ipv6 !== undefined && !isIPv6(ipv6))) return undefined
  return Number(port) > 65_535 ? undefined : { host, port: Number(port) }
}

export function checkMembers(members: readonly string[]): readonly NodeId[] {
  checkRange('members.length', members.length, [1, MEMBERS_MAX])
  for (const [index, member] of members.entries()) {
    if (WILDCARDS.has(parseAddress(`members[${index}]`, member).host)) {
      throw new TypeError(`members must be addresses that others can dial, got ${member}`)
    }
    if (members.indexOf(member) !== index) {
      throw new TypeError(`members must differ, got ${member} twice`)
    }
  }
  return Object.freeze(members.toSorted() as NodeId[])
}

function checkSecret(secret: string): string {
  const distinct = new Set(secret).size
  if (secret.length >= SECRET_LENGTH_MIN && distinct >= SECRET_CHARACTERS_MIN) return secret
  throw new RangeError(
    `secret must have at least ${SECRET_LENGTH_MIN} characters, ${SECRET_CHARACTERS_MIN} of them ` +
      `different, got ${secret.length} and ${distinct}: make one with "openssl rand -hex 16"`,
  )
}
