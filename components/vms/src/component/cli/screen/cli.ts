import { type Act, addNodeOptions, integer, lazyActions } from '@mycelium/component/cli'
import type { Command } from 'commander'

/** Adds `mycelium vm screen`. */
export function addScreen(vm: Command, act: Act): void {
  const screen = vm
    .command('screen')
    .description("Serve a VM's screen to a local VNC viewer")
    .argument('<name>', 'VM name')
    .option('--port <port>', 'loopback port (default: a free one)', integer(1, 65_535))
    .option('--screenshot <file>', 'write a PNG instead')
  addNodeOptions(screen).action(lazyActions(act, () => import('./cli-actions.ts'))('showScreen'))
}
