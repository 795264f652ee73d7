import type { RunningComponent } from '@mycelium/component'
import type { PLACEMENT_COMMANDS } from './commands.ts'
import { capacity, type Context, move, plan } from './handlers.ts'

export function createPlacement(context: Context): RunningComponent<typeof PLACEMENT_COMMANDS> {
  const { askState } = context
  return {
    handlers: {
      'placement.capacity': (_, options) => askState(() => capacity(context, options)),
      'placement.plan': (_, options) => askState(() => plan(context, options)),
      'placement.move': (input, options) => askState(() => move(context, input, options)),
    },
  }
}
