/** What the subcommands of `mycelium component` do. It is loaded only when one of them runs. */
import type { ResultOf } from '@mycelium/component'
import type { CommandAction } from '@mycelium/component/cli'
import { upload } from '../archive-upload.ts'
import type { Commands } from './commands.ts'

type PackOptions = { readonly key: string; readonly as: string }

export const pack: CommandAction<PackOptions> = async (options, context, args, { parent }) => {
  const { key, as: version } = options
  const [source = '', out = ''] = args
  const taken = (parent?.parent?.commands ?? []).flatMap((one) => [one.name(), ...one.aliases()])
  const { packComponent } = await import('./pack.ts')
  const { id, manifest } = await packComponent({ source, out, key, version, taken })
  const { name } = manifest
  context.result('mycelium.component.pack/1', { name, version, id, file: out }, () => [
    `${name} ${version} is in ${out}`,
    `id  ${id}`,
  ])
}

export const add: CommandAction<{ holdSeconds: number }> = async (
  options,
  context,
  [file = ''],
) => {
  const command = { name: 'component.add', input: { holdSeconds: options.holdSeconds } }
  const via = { ...context, onProgress: context.progress }
  const added = (await upload(file, command, via)) as ResultOf<Commands['component.add']>
  context.result('mycelium.component.add/1', added, () => [
    `${added.name} ${added.version} is added. Each node loads it when it needs it.`,
  ])
}
