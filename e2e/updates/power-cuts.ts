/** Cuts the power of all machines in a chosen step of a scheduled update. */
import { existsSync, rmSync, watch, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import { configureNodes, type DrillNode } from '@mycelium/drills/testing'

const POLL_INTERVAL_MS = 1_000

/**
 * Resolves when the plugs are pulled, with a line that says when that was.
 * @param isMidway - true once the guest is in the middle of the step. If the step would end before
 *   this has seen that, `programs/step-trap.ts` catches it at its last moment.
 */
type CutPower = (
  nodes: readonly DrillNode[],
  step: string,
  isMidway?: () => Promise<boolean>,
) => Promise<string>

/** It configures the daemons, so call it before they start. */
export async function usePowerCuts(folder: string): Promise<CutPower> {
  const stepTrap = join(folder, 'step')
  const caught = `${stepTrap}.caught`
  writeFileSync(stepTrap, '')
  const components = [join(import.meta.dirname, 'programs/step-trap.ts')]
  await configureNodes(folder, { components, stepTrap })
  return async (nodes, step, isMidway) => {
    const due = Promise.withResolvers<string>()
    const watcher = watch(dirname(caught), () => existsSync(caught) && due.resolve('its trap'))
    writeFileSync(stepTrap, step)
    let isOver = false
    const poll = async (holds: () => Promise<boolean>): Promise<void> => {
      for (; !isOver; await setTimeout(POLL_INTERVAL_MS))
        if (await holds().catch(() => false)) due.resolve('its middle')
    }
    const polling = isMidway && poll(isMidway)
    const moment = await due.promise
    isOver = true
    watcher.close()
    // One machine must not outlive the other.
    for (const node of nodes) node.freezeMachine(true)
    await Promise.all(nodes.map((node) => node.pullPlug()))
    await polling
    writeFileSync(stepTrap, '')
    rmSync(caught, { force: true })
    return `the step ${step} was cut at ${moment}`
  }
}
