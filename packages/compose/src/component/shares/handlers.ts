import { randomBytes } from 'node:crypto'
import { lookup } from 'node:dns/promises'
import {
  ConflictError,
  type InputOf,
  type NodeContext,
  type ResultOf,
  type StateService,
  UsageError,
} from '@mycelium/component'
import type { AbortOptions } from '@mycelium/interface'
import { isUnicast, parseIpv4 } from '@mycelium/interface/ipv4'
import { formatShareUrl, parseShareUrl } from '../../core/model/share-location.ts'
import { checkFullNode } from '../project-ca.ts'
import type { ProjectRecord, ProjectStore } from '../store.ts'
import type { ShareCommands, ShareView } from './commands.ts'
import { SHARE_PASSWORD } from './secret.ts'
import type { ShareRecord, ShareStore } from './store.ts'

export interface SharesContext extends NodeContext, StateService {
  readonly shares: ShareStore
  readonly projects: ProjectStore
}

type Input<Name extends keyof ShareCommands> = InputOf<ShareCommands[Name]>
type Result<Name extends keyof ShareCommands> = Promise<ResultOf<ShareCommands[Name]>>

export async function list(context: SharesContext, options: AbortOptions): Result<'share.list'> {
  const projects = await context.projects.list(options)
  return { shares: (await context.shares.list(options)).map((one) => viewOf(one, projects)) }
}

export async function add(
  context: SharesContext,
  { name, url, login, replace }: Input<'share.add'>,
  options: AbortOptions,
): Result<'share.add'> {
  checkFullNode(context)
  const location = parseShareUrl(url)
  if (typeof location === 'string') throw new UsageError(location)
  if (login && location.protocol === 'nfs')
    throw new UsageError(
      "NFS takes no credentials: leave out --user, and allow the project's address",
    )
  const address = await resolveServer(location.host)
  const revision = randomBytes(4).toString('hex')
  const open: ShareRecord = { version: 1, name, revision, ...location, address, keys: {} }
  const replaced = (previous: ShareRecord | undefined): ShareRecord => {
    if (previous !== undefined && !replace) {
      const taken = `the share ${name} is ${formatShareUrl(previous)} already`
      throw new ConflictError(taken, { remedy: 'give --replace, or another name' })
    }
    if (!login) return open
    const password = Buffer.from(login.password)
    return SHARE_PASSWORD.seal(context, { ...open, user: login.user }, password, { previous })
  }
  const share = await context.shares.replace(name, replaced, options)
  return { share: viewOf(share, await context.projects.list(options)) }
}

export async function remove(
  context: SharesContext,
  { name }: Input<'share.remove'>,
  options: AbortOptions,
): Result<'share.remove'> {
  checkFullNode(context)
  const projects = await context.projects.list(options)
  const removed = (now: ShareRecord | undefined): undefined => {
    if (now === undefined)
      throw new UsageError(`there is no share ${name}: mycelium share lists all shares`)
    const users = viewOf(now, projects).usedBy.map(({ project }) => project)
    if (users.length === 0) return undefined
    throw new ConflictError(`the share ${name} is used by ${users.join(', ')}`, {
      remedy: 'first deploy without it',
    })
  }
  await context.shares.replace(name, removed, options)
  return { name }
}

/** Resolves a server once, since the gateways' routes and the guest must agree on its address. */
async function resolveServer(host: string): Promise<string> {
  const { address } = await lookup(host, { family: 4 }).catch((cause: unknown) => {
    throw new UsageError(`${host} has no IPv4 address here`, { cause, remedy: 'give the address' })
  })
  if (isUnicast(parseIpv4(address) ?? 0)) return address
  throw new UsageError(`a guest cannot reach ${address}`, {
    remedy: "give the server's LAN address",
  })
}

function viewOf(share: ShareRecord, projects: readonly ProjectRecord[]): ShareView {
  const { name, address, user, revision } = share
  const usedBy = projects
    .filter(({ shares }) => shares?.includes(name))
    .map(({ name: project, sharePaths = {} }) => ({
      project,
      paths: Object.keys(sharePaths).filter((path) => sharePaths[path] === name),
    }))
  return { name, url: formatShareUrl(share), address, user, revision, usedBy }
}
