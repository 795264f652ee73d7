import { openTap } from '@mycelium/gateway'
import { createSystemRandom } from '@mycelium/interface/system'
import { createBoottimeClock } from '@mycelium/ram'
import { type DelayedLine, DelayedSwitch, type LineChange } from '../drill/delayed-switch.ts'
import { aborted, tellParent, untilParentGone } from './parent.ts'

/** Connects or disconnects a machine, or changes the links of all. */
export type SwitchCommand = { readonly port: number; readonly isConnected: boolean } | LineChange

export interface SwitchInit extends DelayedLine {
  /** The number of interfaces (`port0`, `port1`, ...), which the parent moves to the machines. */
  readonly ports: number
}

/** Runs a switch until the parent ends. It sends `ready` at the start and after each command. */
export async function runDelayedSwitch(init: SwitchInit, signal: AbortSignal): Promise<number> {
  const ended = untilParentGone(signal)
  const taps = Array.from({ length: init.ports }, (_, port) => openTap({ name: `port${port}` }))
  const made = new DelayedSwitch(
    { clock: createBoottimeClock(), random: createSystemRandom() },
    init,
    taps,
  )
  process.on('message', (command: SwitchCommand) => {
    if ('port' in command) made.setConnected(command.port, command.isConnected)
    else made.change(command)
    tellParent({ type: 'ready' })
  })
  tellParent({ type: 'ready' })
  await aborted(ended)
  for (const tap of taps) tap.close()
  return 0
}
