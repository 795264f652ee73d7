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
import { carryOut, type CommandResult } from '../commands.ts'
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
  'there is no image: mycelium image import NAME FILE; redis and postgres are made here'

type Image = CommandResult<'image.list'>['images'][number]

/** Adds `mycelium image import|pull|list|remove`. */
export const addImage: AddCommand = (program, act) => {
  const image = program.command('image').description('What VMs boot from.')
  const imported = image
    .command('import')
    .description(
      'Makes an image for VMs of what docker save wrote, of the disk of a machine, or of a kernel.',
    )
    .argument('<name>', '1 to 64 of a-z, 0-9 and -, the first a letter')
    .argument(
      '<file>',
      'as of: docker save nginx > nginx.tar; also packed, a folder, or - for a pipe',
    )
    .addOption(diskOption())
    .addOption(
      new Option('--format <format>', 'of the file; it is never guessed')
        .choices(['container', 'raw', 'qcow2', 'kernel'])
        .default('container'),
    )
    .option('--root <device>', 'of a disk: its root file system (default: /dev/vda, all of it)')
    .option('--initrd <file>', 'of a kernel: its first file system')
    .option('--append <words>', 'of a kernel: its command line (default: one with a console)')
  addNodeOptions(imported).action(
    act(async (options: ImportOptions, context) => {
      return await importImage(imported.args, options, context)
    }),
  )
  addPull(image, act)
  addNodeOptions(
    addDefaultCommand(image, 'list').description('Lists the images of this node.'),
  ).action(
    act(async (options: NodeOptions, { signal, result, typed }) => {
      const { images } = await carryOut('image.list', {}, { paths: pathsOf(options), signal })
      result('mycelium.image.list/1', { images }, () =>
        images.length === 0 ? [typed(NO_IMAGE)] : renderImages(images),
      )
      return EXIT_OK
    }),
  )
  const removed = image
    .command('remove')
    .description('Removes an image from this node; VMs that have it go on.')
    .argument('<name>')
  addNodeOptions(removed).action(
    act(async (options: NodeOptions, { signal, result }) => {
      const name = checkArgument(removed.args[0] ?? '', imageName)
      await carryOut('image.remove', { name }, { paths: pathsOf(options), signal })
      result('mycelium.image.remove/1', { name }, () => [`${name} is removed`])
      return EXIT_OK
    }),
  )
}

function diskOption(): Option {
  return new Option(
    '--disk <MiB>',
    'of a container: keep its files on a disk with so much free (default: in memory)',
  ).argParser(integer(16, 1_048_576))
}

function addPull(image: Command, act: Act): void {
  const pull = image
    .command('pull')
    .description('Makes an image for VMs of a container in a registry.')
    .argument('<name>', 'as for docker pull: nginx, registry.example/team/shop:1.2')
    .option('--as <name>', 'of the image here (default: the last part of its path)')
    .addOption(diskOption())
    .option('--user <user>', 'to log in as (default: as docker login or podman login has kept it)')
    .option(
      '--password-file <file>',
      'with the password or token; - is standard input (default: ask)',
    )
    .option('--plain-http', 'without TLS: others on the way can read and change all of it')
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
  const { image: made } = await carryOut('image.import', input, { paths, signal })
  result('mycelium.image.import/1', { image: made }, () => renderImages([made]))
  return EXIT_OK
}

function checkImport({ disk, format, root, initrd, append }: ImportOptions): void {
  const isDisk = format === 'raw' || format === 'qcow2'
  if (disk !== undefined && format !== 'container') {
    throw new UsageError('--disk is for containers, which have none')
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
