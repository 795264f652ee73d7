/** Implements `image import`. The CLI downloads and verifies a file, and the daemon imports it. */
import { rename, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { NotReadyError, UsageError } from '@mycelium/component'
import {
  checkArgument,
  type CommandContext,
  type NodeOptions,
  pathsOf,
} from '@mycelium/component/cli'
import { unquoted } from '@mycelium/component/core'
import { diskRefusalOf, makeFolders } from '@mycelium/disk'
import {
  downloadFile,
  ImageExistsError,
  ImageRefusedError,
  isDiskFile,
  listDiskExtents,
  measureFile,
} from '@mycelium/images'
import { type CommandResult, execute } from '../commands.ts'
import { incomingFolder } from '../folders.ts'
import { imageName } from '../images/commands.ts'
import { importIncoming } from '../images/upload.ts'
import { type Incoming, openIncoming } from '../images/incoming.ts'

export interface ImportOptions extends NodeOptions {
  readonly disk?: number
  /** Undefined unless the user gave it. */
  readonly format: 'container' | 'raw' | 'qcow2' | 'kernel' | undefined
  readonly boot?: 'auto' | 'bios' | 'uefi'
  readonly sha256?: string
  readonly sha512?: string
  readonly root?: string
  readonly initrd?: string
  readonly append?: string
}

type Imported = CommandResult<'image.import'>

const DIGITS = { sha256: 64, sha512: 128 } as const
const DISK_FOR_CONTAINERS =
  '--disk is for containers only: vm create --disk gives a VM a larger disk'

export async function importImage(
  [typedName = '', from = '']: readonly string[],
  given: ImportOptions,
  context: CommandContext,
): Promise<Imported> {
  const { signal } = context
  const { disk, format, boot, root, initrd, append } = given
  checkOptions(given)
  const name = checkArgument(typedName, imageName)
  const paths = pathsOf(given)
  const folder = incomingFolder(paths.dataFolder)
  await using incoming = await openIncoming(paths.dataFolder, signal)
  const { isLocal, ...source } = await takeSource({ name, from, incoming }, given, context)
  if (!boot && (format || !(await isDiskFile(join(folder, source.file), { signal })))) {
    const input = {
      ...{ name, ...source, format: format ?? 'container' },
      ...(disk !== undefined && { spareMebibytes: disk }),
      ...(root !== undefined && { rootDevice: root }),
      ...(initrd !== undefined && { initrdFile: await incoming.take(initrd) }),
      ...(append !== undefined && { kernelArguments: append }),
    }
    return await importIncoming(input, { paths, signal })
  }
  if (disk !== undefined) throw new UsageError(DISK_FOR_CONTAINERS)
  const files = [source.file]
  for (const extent of isLocal ? await listDiskExtents(from) : [])
    files.push(await incoming.take(extent))
  const bundle = incoming.reserve()
  await makeFolders(bundle.path, 0o777)
  for (const [index, file] of files.entries())
    await rename(join(folder, file), join(bundle.path, `${index}`))
  const input = {
    ...{ name, origin: source.origin, file: bundle.name, format: 'disk' as const },
    ...(boot && { boot }),
    ...((format === 'raw' || format === 'qcow2') && { diskFormat: format }),
  }
  context.hint('Converting and hashing the disk, which can take a few minutes.')
  return await importIncoming(input, { paths, signal }).catch((cause: unknown) => {
    if (!String(cause).includes('format: must be one of')) throw cause
    const reason = 'the node runs a release that cannot boot a disk by its own loader'
    throw new NotReadyError(reason, { cause, remedy: 'upgrade it' })
  })
}

/** Returns the lines that say how a disk boots, and how to make a VM of it. */
export function explainImport({ image, findings }: Imported): readonly string[] {
  if (!findings || !image.ownLoader) return []
  const {
    name,
    ownLoader: { firmware, medium },
  } = image
  const { format, reason, appliance } = findings
  const isIso = medium === 'cdrom'
  const why = reason ? `, because ${reason}; --boot overrides that` : ''
  const options = [
    appliance?.cpus && `--cpus ${appliance.cpus}`,
    // The default is too little for most systems.
    `--memory ${appliance?.memoryMebibytes ?? 2_048}`,
    isIso && '--disk 16384',
    // An appliance for another hypervisor may lack virtio drivers.
    appliance && '--disk-bus sata --nic e1000',
  ]
  return [
    `The ${isIso ? 'ISO' : `${format} disk`} boots by ${firmware.toUpperCase()}${why}.`,
    `To run it: mycelium vm create ${name} --image ${name} ${options.filter(Boolean).join(' ')}`,
  ]
}

/** Copies or downloads the file into the incoming directory, and verifies it there. */
async function takeSource(
  {
    name,
    from,
    incoming,
  }: { readonly name: string; readonly from: string; readonly incoming: Incoming },
  given: ImportOptions,
  context: CommandContext,
): Promise<{ readonly file: string; readonly origin: string; readonly isLocal: boolean }> {
  const { signal } = context
  const paths = pathsOf(given)
  const checksums = checksumsOf(given)
  const url = /^https?:\/\//i.test(from) ? URL.parse(from) : undefined
  if (url === null) throw new UsageError('the URL is malformed')
  if (url) {
    if (url.protocol === 'http:' && checksums.length === 0)
      throw new UsageError('a download without HTTPS needs --sha256 or --sha512')
    // Check the name before downloading gigabytes.
    const { images } = await execute('image.list', {}, { paths, signal })
    if (images.some((image) => image.name === name)) throw new ImageExistsError(name)
  }
  // The password or the query of a URL may be a secret, and the origin goes into the audit log.
  const origin = url ? url.origin + url.pathname : from.replace(/^-$/, 'standard input')
  const file = url ? await download(url, incoming, context) : await incoming.take(from)
  const path = join(incomingFolder(paths.dataFolder), file)
  for (const [algorithm, expected] of checksums) {
    if ((await stat(path)).isDirectory()) throw new UsageError(`--${algorithm} is for files only`)
    const { digest, bytes } = await measureFile(path, { algorithm, signal })
    if (digest === expected) continue
    throw new ImageRefusedError(
      origin,
      `it does not match --${algorithm}: its ${bytes} bytes have the checksum ${digest}`,
    )
  }
  return { file, origin, isLocal: !url && from !== '-' }
}

async function download(
  url: URL,
  incoming: Incoming,
  { signal, progress }: CommandContext,
): Promise<string> {
  const { name, path } = incoming.reserve()
  await downloadFile(url, { path, signal, onProgress: progress }).catch((cause: unknown) => {
    const refusal = diskRefusalOf(cause)
    if (!refusal) throw cause
    throw new NotReadyError(
      `the download cannot be saved in ${join(path, '..')}: ${refusal.words}`,
      { cause },
    )
  })
  return name
}

/** Accepts a digest in either case, after `sha256:`, or before the name of its file. */
function checksumsOf(
  given: ImportOptions,
): readonly (readonly [algorithm: string, digest: string])[] {
  return (['sha256', 'sha512'] as const).flatMap((algorithm) => {
    const text = given[algorithm]
    if (text === undefined) return []
    const [, digest] = /^(?:sha\d+:)?([\da-f]+)(?:\s|$)/.exec(unquoted(text).toLowerCase()) ?? []
    if (digest?.length === DIGITS[algorithm]) return [[algorithm, digest] as const]
    throw new UsageError(
      `--sha256 takes ${DIGITS.sha256} hexadecimal digits, and --sha512 takes ${DIGITS.sha512}`,
    )
  })
}

function checkOptions({ disk, format, boot, root, initrd, append }: ImportOptions): void {
  const isDisk = format === 'raw' || format === 'qcow2'
  if (disk !== undefined && (boot || isDisk || format === 'kernel'))
    throw new UsageError(DISK_FOR_CONTAINERS)
  if (boot && format && !isDisk) throw new UsageError('--boot is for disks and ISOs')
  if (root !== undefined && (boot || !isDisk)) {
    throw new UsageError(
      '--root is for disks that boot our kernel: give --format raw or qcow2, and no --boot',
    )
  }
  if (format === 'kernel') {
    if (initrd === undefined) throw new UsageError('--format kernel needs --initrd')
  } else if ((initrd ?? append) !== undefined) {
    throw new UsageError('--initrd and --append are for --format kernel')
  }
}
