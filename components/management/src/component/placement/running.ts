import type { RunningComponent } from '@mycelium/component'
import type { PLACEMENT_COMMANDS } from './commands.ts'
import { capacity, type Context, move, plan } from './handlers.ts'

export function createPlacement(context: Context): RunningComponent<typeof PLACEMENT_COMMANDS> {
  const { askState } = context
  return {
    handlers: {
      'placement.capacity': (input, options) => askState(() => capacity(context, input, options)),
      'placement.plan': (input, options) => askState(() => plan(context, input, options)),
      'placement.move': (input, options) => askState(() => move(context, input, options)),
    },
  }
}
