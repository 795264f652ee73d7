/** Prepares modules for `process run` and `process prepare`. */
import {
  type CommandAction,
  type CommandContext,
  readBounded,
  writeNewFile,
} from '@mycelium/component/cli'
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

export const prepareFile: CommandAction = async (_, context, [file = '', target = '']) => {
  const source = await readBounded({ file, what: 'the module', bytesMax: MODULE_BYTES_MAX })
  await writeNewFile(target, () => prepareAloud(source, context))
  context.result('mycelium.process.prepare/1', { file: target }, () => [
    `${target} is ready to run.`,
  ])
}
