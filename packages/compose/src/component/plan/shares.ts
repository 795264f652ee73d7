/** Checks the shares of a deploy against the added ones and the LAN. */
import type { AbortOptions } from '@mycelium/interface'
import { advise, type Advised } from '@mycelium/interface/errors'
import {
  ENTRY_BYTES_MAX,
  mountOf,
  ownAddressNeeded,
  type ShareMount,
  type ShareUse,
} from '../../core/model/share-mount.ts'
import type { Input } from '../commands.ts'
import type { Context, Lan } from '../context.ts'
import { openLogin } from '../shares/secret.ts'
import { ShareStore } from '../shares/store.ts'

type Server = NonNullable<Lan['vms'][number]['outgoing']>[number]

export interface SharesSurvey {
  /** The mounts, with passwords. */
  readonly mounts: readonly ShareMount[]
  readonly lacks: readonly Advised[]
  /** The servers that the project must reach from its address. */
  readonly servers: Server[]
  /** The servers that it reaches now and needs no more. */
  readonly spareServers: Server[]
  readonly lacksRoute: boolean
}

export async function surveyShares(
  context: Context,
  { name, source: { shares: uses = [] } }: Input<'project.deploy'>,
  { lan, isShared }: { readonly lan: Lan; readonly isShared: boolean | undefined },
  options: AbortOptions,
): Promise<SharesSurvey> {
  const found = uses.length === 0 ? [] : await findMounts(context, uses, options)
  const mounts = found.filter((one) => 'entry' in one)
  const lacks = found.filter((one) => 'message' in one)
  if (uses.length > 0 && (lan.range === undefined || lan.range === 'own')) {
    lacks.push(
      advise(
        `${name} reaches its shares from a LAN address of its own, and the LAN has none to give`,
        'mycelium lan range dhcp',
      ),
    )
  }
  if (uses.length > 0 && isShared) lacks.push(ownAddressNeeded(name))
  const servers = mounts
    .map(({ address, port }) => ({ address, port }))
    .filter((one, index, all) => all.findIndex((other) => isSame(one, other)) === index)
  const { outgoing: now = [] } = lan.vms.find(({ vm }) => vm === name) ?? {}
  return {
    mounts,
    lacks,
    servers,
    spareServers: now.filter((one) => !servers.some((other) => isSame(one, other))),
    lacksRoute: servers.some((one) => !now.some((other) => isSame(one, other))),
  }
}

/** Returns the mount for each use, or why there is none. */
async function findMounts(
  context: Context,
  uses: readonly ShareUse[],
  options: AbortOptions,
): Promise<(ShareMount | Advised)[]> {
  const shares = await new ShareStore(context).list(options)
  return uses.map((use) => {
    const { name } = use
    const share = shares.find((one) => one.name === name)
    if (share === undefined)
      return advise(`there is no share ${name}`, `mycelium share add ${name} URL`)
    if (share.revision !== use.revision)
      return { message: `the share ${name} has just changed: deploy again` }
    const mount = mountOf(share, use, openLogin(context, share))
    if (Buffer.byteLength(mount.entry) <= ENTRY_BYTES_MAX) return mount
    return advise(
      `the path, credentials and options of the share ${name} are too long for the guest`,
      'add a directory nearer to its root, or use a shorter password',
    )
  })
}

const isSame = (one: Server, other: Server): boolean =>
  one.address === other.address && one.port === other.port
