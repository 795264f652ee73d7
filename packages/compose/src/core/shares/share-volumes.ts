/** Finds the share that a Compose volume of type `nfs` or `cifs` names. */
import { advise } from '@mycelium/interface/errors'
import { KEPT_OPTION } from '../../constants.ts'
import type { ComposeResource } from '../model/project-source.ts'
import type { Remarks } from '../model/outline.ts'
import { unescaped } from '../model/variables.ts'
import {
  formatShareUrl,
  parseShareUrl,
  pathBelow,
  type ShareLocation,
} from '../model/share-location.ts'
import type { KnownShare } from '../model/share-mount.ts'

/** A path in a share. */
export interface PlaceOnShare {
  readonly name: string
  /** Empty, or with a leading slash. */
  readonly path: string
  readonly options: readonly string[]
  readonly isReadOnly?: boolean
}

const PROTOCOLS: Readonly<Record<string, string>> = {
  nfs: 'nfs',
  nfs4: 'nfs',
  cifs: 'smb',
  smb3: 'smb',
}
/** The options that the added share replaces, or that say what the guest does anyway. */
const REPLACED_OPTION =
  /^(?:addr|ip|port|user|pass|dom|credentials|iocharset|guest|hard|r[ow]$|(?:nfs)?vers=4|$)/

export function isShareVolume({ driver_opts: options }: ComposeResource): boolean {
  return Object.hasOwn(PROTOCOLS, options?.['type'] ?? '')
}

/** Returns the volume's place on the innermost share that contains it, or reports a refusal. */
export function placeOfVolume(
  volume: ComposeResource,
  known: readonly KnownShare[],
  remarks: Remarks,
): PlaceOnShare | undefined {
  const flags = unescaped(volume.driver_opts?.['o'] ?? '').split(',')
  const wanted = locationOf(volume, flags)
  if (typeof wanted === 'string') {
    remarks.refuse(
      advise(
        'this volume does not name a server and a path',
        'write device: ":/PATH" with ' +
          'o: addr=SERVER for NFS, or device: //SERVER/SHARE for SMB',
      ),
    )
    return undefined
  }
  const [share] = known
    .filter((one) => contains(one, wanted))
    .sort((one, other) => other.path.length - one.path.length)
  if (share === undefined) {
    const user = wanted.protocol === 'smb' ? ' --user USER' : ''
    remarks.refuse(
      advise(
        'this volume is on a share that has not been added, or no node runs here to ask',
        `mycelium share add NAME ${formatShareUrl(wanted)}${user}`,
      ),
    )
    return undefined
  }
  const options = wanted.protocol === 'smb' ? flags.filter((one) => KEPT_OPTION.test(one)) : []
  // Only known names are shown, since the rest of a password with a comma looks like an option.
  const ignored = flags
    .filter((one) => !options.includes(one) && !REPLACED_OPTION.test(one))
    .map((one) => /^(?:soft|(?:nfs)?vers|nolock|sec|[rw]size|timeo|cache)\b/.exec(one)?.[0])
  if (ignored.length > 0) {
    const names = [...new Set(ignored.map((one) => one ?? 'others'))].join(', ')
    remarks.warn(`the guest mounts the share ${share.name} with its own options, without: ${names}`)
  }
  const path = wanted.path.slice(share.path.replace(/\/$/, '').length).replace(/\/$/, '')
  return { name: share.name, path, options, isReadOnly: flags.includes('ro') }
}

function locationOf(volume: ComposeResource, flags: readonly string[]): ShareLocation | string {
  const { type = '', device = '' } = volume.driver_opts ?? {}
  const protocol = PROTOCOLS[type]
  const valueOf = (name: string): string | undefined =>
    flags.find((one) => one.startsWith(`${name}=`))?.slice(name.length + 1)
  const form = protocol === 'nfs' ? /^([^:/]*):?(\/.*)$/ : /^\/\/([^/]*)(\/.*)$/
  const [, named, path = ''] = form.exec(unescaped(device).replaceAll('\\', '/')) ?? []
  const host = valueOf('addr') ?? valueOf('ip') ?? named
  const encoded = path.replaceAll('%', '%25')
  return parseShareUrl(`${protocol}://${host}:${valueOf('port') ?? ''}${encoded}`)
}

function contains(share: KnownShare, { protocol, host, port, path }: ShareLocation): boolean {
  const folded = (text: string): string => (protocol === 'smb' ? text.toLowerCase() : text)
  return (
    share.protocol === protocol &&
    share.port === port &&
    [share.host, share.address].includes(host) &&
    pathBelow(folded(path), folded(share.path)) !== undefined
  )
}
