/**
 * usage: probe.ts BUNDLE FOLDER, as the first process of a PID and a network namespace
 *
 * Runs the probe in a project, and then gives that project settings of the whole kernel. The last
 * line is the probe's output, as JSON.
 */
import assert from 'node:assert/strict'
import { cpSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { DrillLan } from '@mycelium/drills/testing'
import { note } from '../../support/steps.ts'
import { prepareImage } from '@mycelium/test-support/app-images'
import { IS_LONG_FORM } from '@mycelium/test-support/long-form'

const SLACK = 10
const [bundle = '', folder = ''] = process.argv.slice(2)
process.argv[1] = bundle

const lan = await DrillLan.form({ folder, signal: new AbortController().signal, note }, SLACK)
const [at] = lan.nodes
const project = join(folder, 'probe')
cpSync(join(import.meta.dirname, '../probe'), project, { recursive: true })
// A guest boots faster without a standby.
const options = ['--yes', '--standbys', '0', '--archive', await prepareImage('probe')]
const deploy = (): Promise<string> => at.type(['deploy', project, ...options])
const inside = (service: string, ...command: readonly string[]): Promise<string> =>
  at.type(['exec', 'probe', service, ...command])

await deploy()
let output = ''
for (const service of ['plain', 'network', 'loader', 'host'])
  output += `${await inside(service, 'sh', '/probe.sh', service)}\n`
note('the probe has ended')

/** The service records the value that it finds at its start. */
async function deployWith(sysctls: object): Promise<void> {
  const command = ['sh', '-c', 'cat /proc/sys/vm/swappiness > /seen; exec sleep 1d']
  const plain = { sysctls, command, restart: 'always' }
  writeFileSync(join(project, 'compose.override.yaml'), JSON.stringify({ services: { plain } }))
  await deploy()
}

async function assertSettings(): Promise<void> {
  const files = [
    '/seen',
    '/proc/sys/net/core/somaxconn',
    '/proc/sys/net/netfilter/nf_conntrack_max',
  ]
  const read = (): Promise<string | undefined> =>
    inside('plain', 'cat', ...files).then(
      (text) => (text.split(/\s+/).join(' ').trim() === '17 1717 171717' ? undefined : text),
      String,
    )
  await lan.formation.wait(read, 'the settings')
}

const settings = { 'net.core.somaxconn': 1_717, 'net.netfilter.nf_conntrack_max': 171_717 }
await deployWith({ 'vm.swappiness': 17, ...settings })
await assertSettings()
note('the settings apply')
await assert.rejects(deployWith({ 'vm.unknown': 1 }), /kernel refuses vm\.unknown: .*unknown key/)
if (IS_LONG_FORM) {
  await at.type(['vm', 'stop', 'probe'])
  await at.type(['vm', 'start', 'probe'])
  await assertSettings()
  note('the settings apply after a boot')
}
process.stdout.write(`${JSON.stringify(output)}\n`, () => process.exit(0))
