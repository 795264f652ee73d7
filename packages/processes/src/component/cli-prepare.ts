/** Prepares modules for `process run` and `process prepare`. */
import { EXIT_OK } from '@mycelium/component'
import { type CommandContext, readBounded, writeNewFile } from '@mycelium/component/cli'
import { MODULE_BYTES_MAX } from '../constants.ts'
import { prepareModule } from '../program/prepare-module.ts'

/** How long a preparation takes before the command says what it does. */
const SILENT_MS = 2_000

export async function prepareAloud(
  source: Uint8Array,
  context: CommandContext,
): Promise<Uint8Array> {
  const line = 'Preparing the module for snapshots. A large one takes minutes.'
  const timer = setTimeout(() => context.note(line), SILENT_MS)
  try {
    return await prepareModule(source, { signal: context.signal })
  } finally {
    clearTimeout(timer)
  }
}

export async function prepareFile(
  { file, target }: { readonly file: string; readonly target: string },
  context: CommandContext,
): Promise<number> {
  const source = await readBounded({ file, what: 'the module', bytesMax: MODULE_BYTES_MAX })
  await writeNewFile(target, () => prepareAloud(source, context))
  context.result('mycelium.process.prepare/1', { file: target }, () => [
    `${target} is ready to run.`,
  ])
  return EXIT_OK
}
