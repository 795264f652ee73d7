/** Connects to a project as its clients do, for the prober and for `deploy`. */
import { BlockList, connect, isIPv4 } from 'node:net'
import { networkInterfaces } from 'node:os'
import type { AbortOptions } from '@mycelium/interface'
import { takesConnections } from '@mycelium/vms'
import type { Target } from '../../core/status/client-view.ts'
import { candidatesIn, isSame, withAnswer } from '../../core/status/web-links.ts'
import type { Context, Lan } from '../context.ts'
import { LIST_MAX } from './health-offers.ts'
import { answersAt, shakesHandsAt } from '../https/probe.ts'
import type { ProjectRecord } from '../store.ts'

/** The service by which a node says that it probes, and which subnets it is on. */
export const PROBES_SERVICE = 'mycelium-probes'
const ANSWER_MS_MAX = 5_000
/** A server that greets within this time does not speak HTTP, and is sent nothing. */
const GREETING_MS_MAX = 500
/** It has no header `Host`, which Redis would log as an attack. */
const REQUEST = 'HEAD / HTTP/1.0\r\n\r\n'
/** A port for HTTPS responds with 400. */
const RESPONSE = /^HTTP\/1\.[01] (?!400)/

export async function probe(target: Target): Promise<boolean> {
  const { address } = target
  if (address === undefined) return false
  if (target.type === 'port')
    return await takesConnections(`${address}:${target.port}`, target.isRelayed, ANSWER_MS_MAX)
  return await (target.type === 'request' ? answersAt : shakesHandsAt)(address, target.url)
}

/** Returns the reachable probers that are on the subnets of all targets, sorted by id. */
export function probersOf(
  { directory, membership }: Context,
  own: readonly string[],
  targets: readonly Target[],
): string[] {
  const others = directory
    .offersOf(PROBES_SERVICE)
    .filter(({ node, isReached }) => isReached && node !== membership.node)
    .map(({ node, details }) => ({ node, subnets: details?.['subnets'] ?? [] }))
  return [{ node: membership.node, subnets: own }, ...others]
    .filter(({ subnets }) => targets.every(({ address }) => !address || isIn(subnets, address)))
    .map(({ node }) => node)
    .sort()
}

export function ownSubnets(): string[] {
  return Object.values(networkInterfaces())
    .flatMap((addresses = []) => addresses)
    .flatMap(({ family, cidr }) => (family === 'IPv4' && cidr ? cidr : []))
    .slice(0, LIST_MAX)
}

function isIn(subnets: readonly string[], address: string): boolean {
  const list = new BlockList()
  for (const subnet of subnets) {
    const [host = '', prefix] = subnet.split('/')
    if (isIPv4(host) && Number(prefix) <= 32) list.addSubnet(host, Number(prefix))
  }
  return list.check(address)
}

/** Asks the answering ports of unknown protocol whether they speak HTTP, and stores the result. */
export async function askForHttp(
  { records }: Context,
  record: ProjectRecord,
  { lan, answering }: { readonly lan: Lan; readonly answering: readonly Target[] },
  options: AbortOptions,
): Promise<ProjectRecord> {
  const { address: host, urls = [] } = lan.vms.find(({ vm }) => vm === record.name) ?? {}
  const open = (record.httpCandidates ?? []).filter(
    ({ port, isHttp }) =>
      isHttp === undefined && answering.some((one) => one.type === 'port' && one.port === port),
  )
  const asked = [...new Set(urls.flatMap((url) => candidatesIn(url, open)))]
  if (host === undefined || asked.length === 0) return record
  const found = await Promise.all(
    asked.map(async (one) => withAnswer(one, await speaksHttp(host, one.port))),
  )
  const noted = (now: ProjectRecord): Partial<ProjectRecord> => ({
    httpCandidates: now.httpCandidates?.map((old) =>
      old.isHttp === undefined ? (found.find((one) => isSame(one, old)) ?? old) : old,
    ),
  })
  return await records.change(record, noted, options)
}

/** Resolves with undefined if the server neither responds nor closes the connection. */
function speaksHttp(host: string, port: number): Promise<boolean | undefined> {
  const { promise, resolve } = Promise.withResolvers<boolean | undefined>()
  const socket = connect({ host, port, timeout: ANSWER_MS_MAX })
  socket.on('connect', () => socket.setTimeout(GREETING_MS_MAX))
  socket.on('timeout', () => {
    if (socket.connecting || socket.bytesWritten > 0) resolve(undefined)
    else socket.setTimeout(ANSWER_MS_MAX).write(REQUEST)
  })
  socket.on('data', (bytes) => resolve(RESPONSE.test(bytes.toString('latin1'))))
  socket.on('error', () => resolve(socket.bytesWritten > 0 ? false : undefined))
  socket.on('close', () => resolve(false))
  return promise.finally(() => socket.destroy())
}
