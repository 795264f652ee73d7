/** The components on a test network. The repository and the process that writes it are real. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { createTestNetwork, type TestNetworkInit, type TestNode } from '@mycelium/component/testing'
import { createVirtualClock } from '@mycelium/simulator'
import { useBundleAsProgram } from '@mycelium/test-support/own-program'
import { VirtualTime } from '@mycelium/test-support/virtual-time'
import { onTestFinished } from 'vitest'
import type { BackupOverview } from '../../src/component/commands.ts'
import { backupComponents } from '../../src/component/index.ts'
import { noise, passphrase } from '../backup-kit.ts'
import { newFolder } from '../folders.ts'
import { Workload } from './workload.ts'

/** The time at which each test begins, one minute before the nightly run. */
const START = Date.parse('2026-06-01T02:59:00Z')

/** Returns the content of a small disk. */
export const contentOf = (seed: string): Buffer => noise(seed, 65_536)

/** The clock stands still during a command, so that the schedule never interferes with one. */
export async function openBackups(init: Omit<TestNetworkInit, 'components'> = {}) {
  onTestFinished(useBundleAsProgram())
  const clock = createVirtualClock({ startUnixMs: START })
  const [time, workload] = [new VirtualTime(clock), new Workload(clock)]
  const [folder, passphraseFile] = [newFolder(), join(newFolder(), 'passphrase')]
  writeFileSync(passphraseFile, passphrase, { mode: 0o600 })
  const components = [...workload.components, ...backupComponents]
  const network = await createTestNetwork({ clock }, { ...init, components })
  onTestFinished(() => time.during(Promise.resolve(network[Symbol.asyncDispose]())))
  const [one, two] = network.nodes as [TestNode, TestNode]
  const run = (line: string, node = one) => node.run(...line.split(' '))
  /** Runs a command line that must succeed, and returns its standard output. */
  const say = async (line: string, node = one): Promise<string> => {
    const { exitCode, stdout } = await run(line, node)
    if (exitCode !== 0) throw new Error(`${line} exited with ${exitCode}: ${stdout}`)
    return stdout
  }
  return {
    ...{ clock, time, network, one, two, workload, folder, passphraseFile, run, say },
    setUp: (more = '') =>
      say(`backup to ${folder} --passphrase-file ${passphraseFile} --time-zone UTC${more}`),
    overview: async (node = one) => (await node.call('backup.show')) as BackupOverview,
    /** Returns whether a disk has the content of this seed. */
    has: (name: string, seed: string): boolean =>
      workload.disks.all.get(name)?.bytes.equals(contentOf(seed)) === true,
  }
}

export const problemsOf = (node: TestNode): string =>
  node
    .problems()
    .map(({ message, fix }) => `${message}. To do: ${fix}`)
    .join('\n')
