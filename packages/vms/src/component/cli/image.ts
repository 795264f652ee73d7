import { EXIT_OK, UsageError } from '@mycelium/component'
import {
  type Act,
  type AddCommand,
  addDefaultCommand,
  addNodeOptions,
  checkArgument,
  type CommandContext,
  integer,
  type NodeOptions,
  pathsOf,
  renderTable,
} from '@mycelium/component/cli'
import { type Command, Option } from 'commander'
import { execute, type CommandResult } from '../commands.ts'
import { imageName } from '../images/commands.ts'
import type { PullOptions } from './image-pull.ts'

interface ImportOptions extends NodeOptions {
  readonly disk?: number
  readonly format: 'container' | 'raw' | 'qcow2' | 'kernel'
  readonly root?: string
  readonly initrd?: string
  readonly append?: string
}

const NO_IMAGE =
  'there is no image: mycelium image import NAME FILE; redis and postgres are built on demand'

type Image = CommandResult<'image.list'>['images'][number]

/** Adds `mycelium image import|pull|list|remove`. */
export const addImage: AddCommand = (program, act) => {
  const image = program.command('image').description('Manage the images that VMs boot from')
  const imported = image
    .command('import')
    .description('Import a docker save archive, a disk image or a kernel as a VM image')
    .argument('<name>', 'image name: 1 to 64 of a-z, 0-9 and -, starting with a letter')
    .argument('<file>', 'file (may be compressed) or directory to import; - for standard input')
    .addOption(diskOption())
    .addOption(
      new Option('--format <format>', 'file format; it is never detected automatically')
        .choices(['container', 'raw', 'qcow2', 'kernel'])
        .default('container'),
    )
    .option(
      '--root <device>',
      'for a disk: root file system device (default: /dev/vda, the whole disk)',
    )
    .option('--initrd <file>', 'for a kernel: initial RAM file system')
    .option(
      '--append <words>',
      'for a kernel: command line (default: one that enables the console)',
    )
  addNodeOptions(imported).action(
    act(async (options: ImportOptions, context) => {
      return await importImage(imported.args, options, context)
    }),
  )
  addPull(image, act)
  addNodeOptions(addDefaultCommand(image, 'list').description("List this node's images")).action(
    act(async (options: NodeOptions, { signal, result, typed }) => {
      const { images } = await execute('image.list', {}, { paths: pathsOf(options), signal })
      result('mycelium.image.list/1', { images }, () =>
        images.length === 0 ? [typed(NO_IMAGE)] : renderImages(images),
      )
      return EXIT_OK
    }),
  )
  const removed = image
    .command('remove')
    .description('Remove an image from this node; VMs that use it keep running')
    .argument('<name>', 'image name')
  addNodeOptions(removed).action(
    act(async (options: NodeOptions, { signal, result }) => {
      const name = checkArgument(removed.args[0] ?? '', imageName)
      await execute('image.remove', { name }, { paths: pathsOf(options), signal })
      result('mycelium.image.remove/1', { name }, () => [`${name} is removed`])
      return EXIT_OK
    }),
  )
}

function diskOption(): Option {
  return new Option(
    '--disk <MiB>',
    'for a container: put its files on a disk with this much free (default: in memory)',
  ).argParser(integer(16, 1_048_576))
}

function addPull(image: Command, act: Act): void {
  const pull = image
    .command('pull')
    .description('Pull a container image from a registry as a VM image')
    .argument('<name>', 'image reference, such as nginx or registry.example/team/shop:1.2')
    .option('--as <name>', 'local image name (default: the last part of its path)')
    .addOption(diskOption())
    .option(
      '--user <user>',
      'registry user (default: credentials from docker login or podman login)',
    )
    .option(
      '--password-file <file>',
      'read the password or token from this file; - for standard input (default: prompt)',
    )
    .option(
      '--plain-http',
      'pull without TLS, so that anyone on the path can read and alter the traffic',
    )
  addNodeOptions(pull).action(
    act(async (options: PullOptions, context) => {
      const { pullAndImport } = await import('./image-pull.ts')
      const pulled = await pullAndImport(pull.args[0] ?? '', options, context)
      context.result('mycelium.image.pull/1', pulled, () => [
        `pulled ${pulled.source}`,
        ...renderImages([pulled.image]),
      ])
      return EXIT_OK
    }),
  )
}

async function importImage(
  args: readonly string[],
  given: ImportOptions,
  { signal, result }: CommandContext,
): Promise<number> {
  const [name = '', file = ''] = args
  const { disk, format, root, initrd, append, ...options } = given
  checkImport(given)
  const paths = pathsOf(options)
  const { openIncoming } = await import('./incoming.ts')
  await using incoming = await openIncoming(paths.dataFolder, signal)
  const input = {
    name: checkArgument(name, imageName),
    file: await incoming.take(file),
    origin: file === '-' ? 'standard input' : file,
    format,
    ...(disk !== undefined && { spareMebibytes: disk }),
    ...(root !== undefined && { rootDevice: root }),
    ...(initrd !== undefined && { initrdFile: await incoming.take(initrd) }),
    ...(append !== undefined && { kernelArguments: append }),
  }
  const { importIncoming } = await import('../images/upload.ts')
  const { image: made } = await importIncoming(input, { paths, signal })
  result('mycelium.image.import/1', { image: made }, () => renderImages([made]))
  return EXIT_OK
}

function checkImport({ disk, format, root, initrd, append }: ImportOptions): void {
  const isDisk = format === 'raw' || format === 'qcow2'
  if (disk !== undefined && format !== 'container') {
    throw new UsageError('--disk is for containers only')
  }
  if (root !== undefined && !isDisk) throw new UsageError('--root is for disks')
  if (format === 'kernel') {
    if (initrd === undefined) throw new UsageError('--format kernel needs --initrd')
  } else if ((initrd ?? append) !== undefined) {
    throw new UsageError('--initrd and --append are for --format kernel')
  }
}

function renderImages(images: readonly Image[]): readonly string[] {
  return renderTable(
    ['NAME', 'SIZE', 'DISK', 'IMPORTED', 'DIGEST'],
    images.map(({ name, bytes, hasDisk, importedAt, digest }) => [
      name,
      `${Math.ceil(bytes / 2 ** 20)} MiB`,
      hasDisk ? 'yes' : 'no',
      new Date(importedAt * 1_000).toISOString(),
      digest.slice(0, 12),
    ]),
  )
}
