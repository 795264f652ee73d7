import { EXIT_OK } from '@mycelium/component'
import {
  type AddCommand,
  addNodeOptions,
  type NodeOptions,
  pathsOf,
  writeNewFile,
} from '@mycelium/component/cli'

/** Adds `mycelium support-bundle FILE`. */
export const addSupportBundle: AddCommand = (program, act) => {
  const command = addNodeOptions(
    program
      .command('support-bundle')
      .description('Write diagnostics to a .tar.gz file, without secrets')
      .argument('<file>', 'file to write; must not exist'),
  )
  command.action(
    act(async (options: NodeOptions, { signal, progress, result }) => {
      const [file = ''] = command.args
      const paths = pathsOf(options)
      const { gzipSync } = await import('node:zlib')
      const { supportBundle } = await import('../support-bundle.ts')
      await writeNewFile(file, async () =>
        gzipSync(await supportBundle({ paths, signal, unixMs: Date.now(), onProgress: progress })),
      )
      result('mycelium.support-bundle/1', { file }, () => [
        `${file} is written. It contains node names, ids and addresses, but no keys or tokens.`,
      ])
      return EXIT_OK
    }),
  )
}
