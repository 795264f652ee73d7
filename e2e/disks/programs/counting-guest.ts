/** A guest that counts on its disk, for the programs that boot from an older copy. */
import assert from 'node:assert/strict'
import type { DrillNode } from '@mycelium/drills/testing'
import { lan } from '../../support/project-network-kit.ts'
import { makeShellDisk } from '../../support/shell-disk.ts'
import { note } from '../../support/steps.ts'

const [folder = ''] = process.argv.slice(3)
/** It counts on its disk, and prints the count at which it has booted, and the present one. */
const INIT = `#!/bin/sh
read first </boots; count=$first
while sleep 0.2; do
  count=$((count + 1)); printf '%9d\\n' $count 1<>/boots; sync /boots; echo "count $first $count"
done
`

export async function type(at: DrillNode, line: string): Promise<string> {
  const said = await at.type(line.split(' '))
  note(`$ mycelium ${line}\n${said}`)
  return said
}
export const until = (what: string, check: () => Promise<unknown>) =>
  lan.formation.wait(() => check().then(() => undefined, String), what, 20_000)
export const show = (at: DrillNode) => at.command('vm.show', { name: 'box' })
export const findings = async (at: DrillNode) => (await at.command('overview.show', {})).findings
export const untilProtected = (at: DrillNode) =>
  until('protection', async () => assert((await show(at)).vm.isProtected))

export interface Guest {
  create(at: DrillNode): Promise<unknown>
  /** Makes the guest store a higher count, and returns that. */
  advance(at: DrillNode): Promise<number>
  /** Returns the count that the disk had at the last boot. */
  countAtBoot(at: DrillNode): Promise<number>
}

async function counts(at: DrillNode): Promise<number[]> {
  const { lines } = await at.command('vm.console', { name: 'box' })
  return (/^count (\d+) (\d+)/.exec(lines.at(-1) ?? '') ?? assert.fail()).slice(1).map(Number)
}

export const VM: Guest = {
  async create(at) {
    await type(at, `image import counter ${makeShellDisk(folder, INIT)} --format raw`)
    await type(at, 'vm create box --image counter --memory 128 --no-network --survive memory')
  },
  async advance(at) {
    await until('a count', () => counts(at))
    const [, before = 0] = await counts(at)
    await until('a higher count', async () => assert((await counts(at))[1]! > before + 5))
    return before + 5
  },
  countAtBoot: async (at) => (await counts(at))[0]!,
}
