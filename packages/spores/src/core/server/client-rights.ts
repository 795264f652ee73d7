/**
 * What the holder of a token may ask of a member. Whatever is not listed here is denied, so a new
 * kind of request is closed to clients until someone decides otherwise.
 */
import type { NodeId } from '@mycelium/interface'
import { type LeaseClientFrame, libraryPrefixOf, termsOf } from '@mycelium/lease/core'
import type { Operation, PrimaryRequest } from '../protocol/model.ts'

const REQUESTS = new Set<PrimaryRequest['type']>([
  'open-session',
  'execute',
  'range',
  'keep-alive',
  'poll',
  'members',
  'extensions',
])
/** The leader keeps all of these away from the store's own keys: see `allowedOperation`. */
const OPERATIONS = new Set<Operation['type']>([
  'transact',
  'grant',
  'revoke',
  'timed-transact',
  'increment',
])

/** Returns why a client may not make a request, or `undefined` if it may. */
export function requestDenial(request: PrimaryRequest): string | undefined {
  if (!REQUESTS.has(request.type)) return `a token does not allow the request ${request.type}`
  if (request.type !== 'execute' || OPERATIONS.has(request.operation.type)) return undefined
  return `a token does not allow the operation ${request.operation.type}`
}

/**
 * Returns why a client may not send a lease frame, or `undefined` if it may. It may do what a lock
 * needs. It can read any lease's token in the state, so it may release only its own leases.
 */
export function leaseDenial(client: NodeId, frame: LeaseClientFrame): string | undefined {
  if ('cancel' in frame) return undefined
  const { request } = frame
  if (request.op === 'read') return undefined
  const prefix = libraryPrefixOf(request.name)
  if (prefix !== undefined) return `a token does not allow leases under ${prefix}`
  if (request.op !== 'acquire' && request.op !== 'renew' && request.op !== 'release') {
    return `a token does not allow the lease request ${request.op}`
  }
  if (request.holder !== client) return 'a token does not allow acting for another holder'
  if (request.op !== 'acquire') return undefined
  // Such a lease would keep its name for good, or take another's.
  const isPlain =
    request.record.length === 0 && !Object.values(termsOf(request.token)).includes(true)
  return isPlain ? undefined : 'a token does not allow a lease with a record or with terms'
}
