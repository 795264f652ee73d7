import { openTap } from '@mycelium/gateway'
import { createBoottimeClock } from '@mycelium/ram'
import { type DelayedLine, DelayedSwitch } from '../drill/delayed-switch.ts'
import { aborted, tellParent, untilParentGone } from './parent.ts'

/** Connects a machine, or cuts it off. */
export interface SwitchCommand {
  readonly port: number
  readonly isConnected: boolean
}

export interface SwitchInit extends DelayedLine {
  /** Of interfaces `port0`, `port1`, ..., which its parent gives to machines. */
  readonly ports: number
}

/** A switch that lives as long as its parent. Says `ready` at first, and after each command. */
export async function runDelayedSwitch(init: SwitchInit, signal: AbortSignal): Promise<number> {
  const ended = untilParentGone(signal)
  const taps = Array.from({ length: init.ports }, (_, port) => openTap({ name: `port${port}` }))
  const made = new DelayedSwitch({ clock: createBoottimeClock() }, init, taps)
  process.on('message', ({ port, isConnected }: SwitchCommand) => {
    made.setConnected(port, isConnected)
    tellParent({ type: 'ready' })
  })
  tellParent({ type: 'ready' })
  await aborted(ended)
  for (const tap of taps) tap.close()
  return 0
}
