/** Adds, removes and updates witness records in the shared state. */
import { ConflictError, type InputOf, isFullNode, UsageError } from '@mycelium/component'
import { isRevoked } from '@mycelium/identity'
import { type AbortOptions, KeyValueDeniedError, type NodeId } from '@mycelium/interface'
import { openPlace, type PlaceLogin } from '@mycelium/places'
import type { PrimaryStatus } from '../../primary/primary-status.ts'
import { addressOf, asUsage } from './address.ts'
import type { PLACE_COMMANDS, WitnessView } from './commands.ts'
import {
  LOGIN_BYTES_MAX,
  LOGIN_HOLDERS_MAX,
  WITNESSES_MAX,
  WITNESSES_PREFIX,
} from '../witness-records/constants.ts'
import type { WitnessContext } from './context.ts'
import { describeWitnesses } from './describe.ts'
import type { KnownPlace } from '../witness-records/known-witness.ts'
import type { Races } from './races.ts'
import { type WithLogins, WITNESS_LOGIN } from '../witness-records/secret.ts'
import { idOf, type PlaceRecord, putOf } from '../witness-records/store.ts'

type AddInput = InputOf<(typeof PLACE_COMMANDS)['place.add']>

/** Tests a witness from up to two replicas, then writes its record. */
export async function addWitness(
  context: WitnessContext & { readonly races: Races },
  input: AddInput,
  options: AbortOptions,
): Promise<{ id: string; racers: NodeId[]; namesCount: number; keepersCount: number }> {
  const { url } = addressOf(input.url)
  const login = await loginOf(input)
  if (!isFullNode(context)) throw new KeyValueDeniedError('only authorities add witnesses')
  const id = idOf(url)
  if (context.keptPlaces.all.filter((one) => one.id !== id).length >= WITNESSES_MAX) {
    throw new ConflictError(`there are ${WITNESSES_MAX} witnesses already: remove one`)
  }
  const replicas = replicasIn(context, await context.primary.members(options))
  const known = context.keptPlaces.all.find((one) => one.id === id)?.record
  const init = { previous: known, holders: replicas.slice(0, LOGIN_HOLDERS_MAX) }
  const secret = login && Buffer.from(`${login.user}\n${login.password}`)
  const sealed = secret ? WITNESS_LOGIN.seal(context, { url }, secret, init) : { url }
  const { logins }: WithLogins = sealed
  const { why, node } = context.primary.status().pair?.limit ?? {}
  // A surviving machine must be able to update the credentials alone.
  const racers = known && why === 'alone' && node ? [node] : replicas.slice(0, 2)
  const { namesCount, serves } = await context.races.run({ url, logins }, racers, options)
  const success = [
    putOf(context, { ...sealed, serves: { ...servesOf(known, replicas), ...serves } }),
  ]
  await context.state.transact({ compare: [], success }, options)
  return { id, racers, namesCount, keepersCount: replicas.length }
}

export async function removeWitness(
  context: WitnessContext,
  text: string,
  options: AbortOptions,
): Promise<WitnessView> {
  const id = text.includes('/') ? idOf(addressOf(text).url) : text
  const place = describeWitnesses(context).find((one) => one.id === id)
  if (place === undefined)
    throw new UsageError('there is no such witness: see mycelium witness list')
  const success = [{ type: 'delete', range: { key: WITNESSES_PREFIX + id } } as const]
  await context.state.transact({ compare: [], success }, options)
  return place
}

/**
 * Updates witness records after the replicas have changed: it seals the credentials for new ones,
 * deletes those of former full nodes, and records whether this node serves the witness.
 */
export async function completeWitnesses(
  context: WitnessContext,
  options: AbortOptions,
): Promise<void> {
  if (!isFullNode(context)) return
  for (const known of context.keptPlaces.all) {
    const { record } = known
    const holders = dueHoldersOf(context, record)
    const isSealed = holders.join() === WITNESS_LOGIN.holdersOf(record).join()
    const { serves = record.serves } = await newServes(context, known, options)
    if (isSealed && serves === record.serves) continue
    const sealed = isSealed ? record : WITNESS_LOGIN.share(context, record, holders)
    const put = putOf(context, { ...sealed, serves })
    const compare = [{ key: put.key, value: Buffer.from(known.value, 'base64') }]
    await context.state.transact({ compare, success: [put] }, options)
  }
}

function dueHoldersOf(context: WitnessContext, record: PlaceRecord): string[] {
  const holders = WITNESS_LOGIN.holdersOf(record)
  // This runs every second, and a directory has no credentials.
  if (holders.length === 0) return []
  const replicas: string[] = replicasIn(context, context.primary.status().view)
  const kept = holders.filter((node) => replicas.includes(node))
  const room = Math.max(0, LOGIN_HOLDERS_MAX - kept.length)
  const lacking = replicas.filter((node) => !holders.includes(node)).slice(0, room)
  if (lacking.length > 0 && WITNESS_LOGIN.isHeld(context, record)) return [...kept, ...lacking]
  // An authority keeps its copy while it is not a replica, because it may be the last one.
  const { authorities = [] } = context.membership.status().network ?? {}
  return holders.filter((node) => replicas.includes(node) || authorities.includes(node as NodeId))
}

async function newServes(
  context: WitnessContext,
  { id, record, place }: KnownPlace,
  options: AbortOptions,
): Promise<Partial<Pick<PlaceRecord, 'serves'>>> {
  const { node } = context.membership
  if (node in record.serves || place === undefined) return {}
  const { pair, view } = context.primary.status()
  // Check only once the records were found there, since an unmounted NAS directory looks local.
  const isInUse = pair?.place === id && (pair.limit?.why ?? 'served') === 'served'
  if (!isInUse) return {}
  const kept = servesOf(record, replicasIn(context, view))
  return { serves: { ...kept, [node]: await place.isServedHere(options) } }
}

function servesOf(
  record: PlaceRecord | undefined,
  replicas: readonly NodeId[],
): PlaceRecord['serves'] {
  const all = Object.entries(record?.serves ?? {})
  return Object.fromEntries(all.filter(([node]) => replicas.includes(node as NodeId)))
}

/** Returns the replicas that are not revoked: reachable ones first, and voters before learners. */
function replicasIn({ membership }: WitnessContext, view: PrimaryStatus['view']): NodeId[] {
  const nodes = (view?.members ?? [])
    .map(({ node, role, isActive }) => {
      return { node, rank: (isActive === false ? 2 : 0) + (role === 'learner' ? 1 : 0) }
    })
    .sort((one, other) => one.rank - other.rank)
    .map(({ node }) => node)
  return [...new Set(nodes)].filter((node) => !isRevoked(membership, node))
}

async function loginOf({ url, user, password }: AddInput): Promise<PlaceLogin | undefined> {
  if (user === undefined && password === undefined) return undefined
  const login = { user: user ?? '', password: password ?? '' }
  if (Buffer.byteLength(login.user + login.password) > LOGIN_BYTES_MAX) {
    throw new UsageError(`the credentials are longer than ${LOGIN_BYTES_MAX} bytes`)
  }
  // Opening validates the credentials without contacting the witness.
  await asUsage(() => openPlace(url, { login }))[Symbol.asyncDispose]()
  return login
}
