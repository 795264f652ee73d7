import { type Act, addNodeOptions, integer } from '@mycelium/component/cli'
import type { Command } from 'commander'
import type { ScreenOptions } from './cli-actions.ts'

/** Adds `mycelium vm screen`. */
export function addScreen(vm: Command, act: Act): void {
  const screen = vm
    .command('screen')
    .description("Serve a VM's screen to a local VNC viewer")
    .argument('<name>', 'VM name')
    .option('--port <port>', 'loopback port (default: a free one)', integer(1, 65_535))
    .option('--screenshot <file>', 'write a PNG instead')
  addNodeOptions(screen).action(
    act(async (options: ScreenOptions, context) =>
      (await import('./cli-actions.ts')).showScreen(screen.args[0] ?? '', options, context),
    ),
  )
}
