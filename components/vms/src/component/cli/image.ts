import {
  type Act,
  type AddCommand,
  addNodeOptions,
  commandAction,
  integer,
  plainCommands,
  renderTable,
} from '@mycelium/component/cli'
import { type Command, Option } from 'commander'
import type { CommandResult } from '../commands.ts'
import { IMAGE_COMMANDS, imageName } from '../images/commands.ts'
import type { ImportOptions } from './image-import.ts'
import type { PullOptions } from './image-pull.ts'

const NO_IMAGE =
  'there is no image: mycelium image import NAME FILE; redis and postgres are built on demand'

type Image = CommandResult<'image.list'>['images'][number]

/** Adds `mycelium image import|pull|list|remove`. */
export const addImage: AddCommand = (program, act) => {
  const image = program
    .command('image')
    .description("Manage the images that VMs boot from (not Docker's)")
  const imported = image
    .command('import')
    .description('Import a docker save archive, a disk image or a kernel as a VM image')
    .argument('<name>', 'image name: 1 to 64 of a-z, 0-9 and -, starting with a letter')
    .argument('<file>', 'file (may be compressed), URL or directory; - for standard input')
    .addOption(diskOption())
    .addOption(
      new Option(
        '--format <format>',
        'file format; raw and qcow2 boot our kernel unless --boot is given',
      )
        .choices(['container', 'raw', 'qcow2', 'kernel'])
        .default('container', 'detected'),
    )
    .addOption(
      new Option('--boot <firmware>', 'boot a disk or ISO by its own loader').choices([
        'auto',
        'bios',
        'uefi',
      ]),
    )
    .option('--sha256 <hex>', 'checksum that the file must have')
    .option('--sha512 <hex>', 'SHA-512 checksum that the file must have')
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
    commandAction(act, async (options: ImportOptions, context, args) => {
      const { explainImport, importImage } = await import('./image-import.ts')
      const format =
        imported.getOptionValueSource('format') === 'default' ? undefined : options.format
      const made = await importImage(args, { ...options, format }, context)
      context.result('mycelium.image.import/1', made, () => [
        ...renderImages([made.image]),
        ...explainImport(made).map((line) => context.typed(line)),
      ])
    }),
  )
  addPull(image, act)
  const add = plainCommands(image, act, IMAGE_COMMANDS)
  add('image.list', {
    isDefault: true,
    description: "List this node's images",
    value: ({ images }) => ({ images }),
    lines: ({ images }, typed) => (images.length === 0 ? [typed(NO_IMAGE)] : renderImages(images)),
  })
  add('image.remove', {
    description: 'Remove an image from this node; VMs that use it keep running',
    arguments: { name: ['<name>', 'image name', imageName] },
    value: (_, input) => input,
    sentence: (_, { name }) => `${name} is removed`,
  })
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
    commandAction(act, async (options: PullOptions, context, [origin = '']) => {
      const { pullAndImport } = await import('./image-pull.ts')
      const pulled = await pullAndImport(origin, options, context)
      context.result('mycelium.image.pull/1', pulled, () => [
        `pulled ${pulled.source}`,
        ...renderImages([pulled.image]),
      ])
    }),
  )
}

function renderImages(images: readonly Image[]): readonly string[] {
  return renderTable(
    ['NAME', 'SIZE', 'DISK', 'BOOT', 'IMPORTED', 'DIGEST'],
    images.map(({ name, bytes, hasDisk, ownLoader, importedAt, digest }) => [
      name,
      `${Math.ceil(bytes / 2 ** 20)} MiB`,
      ownLoader?.medium === 'cdrom' ? 'ISO' : hasDisk ? 'yes' : 'no',
      ownLoader?.firmware ?? 'kernel',
      new Date(importedAt * 1_000).toISOString(),
      digest.slice(0, 12),
    ]),
  )
}
