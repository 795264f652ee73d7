import {
  type AddCommand,
  addNodeOptions,
  commandAction,
  writeNewFile,
} from '@mycelium/component/cli'

/** Adds `mycelium support-bundle FILE`. */
export const addSupportBundle: AddCommand = (program, act) => {
  addNodeOptions(program.command('support-bundle'))
    .description('Write diagnostics to a .tar.gz file, without secrets')
    .argument('<file>', 'file to write; must not exist')
    .action(
      commandAction(act, async (_, { paths, signal, progress, result }, [file = '']) => {
        const { gzipSync } = await import('node:zlib')
        const { supportBundle } = await import('../support-bundle.ts')
        await writeNewFile(file, async () =>
          gzipSync(
            await supportBundle({ paths, signal, unixMs: Date.now(), onProgress: progress }),
          ),
        )
        result('mycelium.support-bundle/1', { file }, () => [
          `${file} is written. It contains node names, ids and addresses, but no keys or tokens.`,
        ])
      }),
    )
}
