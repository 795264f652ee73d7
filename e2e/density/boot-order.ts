/** Cuts the power of both machines, and watches the boots that follow. */
import { configureNodes, type DrillNode } from '@mycelium/drills/testing'
import { expect, vi } from 'vitest'
import type { SmallMachines } from './small-machines.ts'

export const BOOT_PATIENCE = { timeout: 1_800_000, interval: 250 }
const RUNS_HERE = /"event":"VM runs here","vm":"([^"]+)"/

/** The machines return with one core each, and boot their guests in the order of `bootOrder`. */
export async function cutPower(
  machines: SmallMachines,
  bootOrder: readonly string[],
): Promise<void> {
  const { nodes } = machines.lan
  for (const node of nodes) node.freezeMachine(true)
  await Promise.all(nodes.map((node) => node.pullPlug()))
  machines.pinToOneCoreEach()
  await configureNodes(machines.folder, { bootOrder })
  await Promise.all(nodes.map((node) => node.restorePower()))
}

/** Waits until all guests run, and checks the order in which each machine has begun its boots. */
export async function expectBootsInOrder(
  machines: SmallMachines,
  order: readonly string[],
): Promise<void> {
  const { nodes } = machines.lan
  const begun = new Map(nodes.map((node) => [node, new Set<string>()]))
  await vi.waitUntil(() => {
    for (const [{ logLines }, names] of begun) {
      for (const name of logLines.flatMap((line) => RUNS_HERE.exec(line)?.[1] ?? []))
        names.add(name)
    }
    return order.every((name) => [...begun.values()].some((names) => names.has(name)))
  }, BOOT_PATIENCE)
  for (const [node, names] of begun) {
    machines.say(`${node.name} has booted ${[...names].join(', ')}`)
    expect([...names]).toEqual(order.filter((name) => names.has(name)))
  }
}

export async function untilProtected(at: DrillNode, names: readonly string[]): Promise<void> {
  for (const name of names) {
    await vi.waitFor(async () => {
      expect((await at.command('vm.show', { name })).vm.protectedBy).toHaveLength(1)
    }, BOOT_PATIENCE)
  }
}
