import { EXIT_OK } from '@mycelium/component'
import { type AddCommand, integer, internalOf, serveUntilEnd } from '@mycelium/component/cli'
import type { VmHostInit } from '../../host-process/host.ts'

/** Adds `mycelium internal vm-host`: the process that a daemon starts for each VM. */
export const addHostRole: AddCommand = (program, act) => {
  internalOf(program)
    .command('vm-host')
    .requiredOption('--folder <path>')
    .requiredOption('--vm <name>')
    .option('--release <version>', 'version of the daemon')
    .option('--parent <pid>', 'process ID of the daemon; the host exits with it', integer(1))
    .action(
      act(async ({ parent, ...init }: VmHostInit & { readonly parent?: number }) => {
        // Without `--parent`, the guest keeps running when the daemon exits.
        const ended = serveUntilEnd({ isDetached: parent === undefined })
        if (parent !== undefined && process.ppid !== parent) return EXIT_OK
        const { runVmHost } = await import('../../host-process/host.ts')
        return await runVmHost(init, ended)
      }),
    )
}
