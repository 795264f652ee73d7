/**
 * usage: late-passt.ts BUNDLE FOLDER, as the first process of a PID and a mount namespace
 *
 * Runs a daemon as root without passt, which is installed later. It fails if a command does not
 * warn of that.
 */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { createWire, DrillNode, Formation } from '@mycelium/drills/testing'

const [bundle = '', folder = ''] = process.argv.slice(2)
process.argv[1] = bundle
const { signal } = new AbortController()
const WARNING = /passt is not installed on the gateway .* sudo apt-get install passt there/

// Hide passt in this mount namespace only.
const hidden: string[] = []
for (const path of (process.env['PATH'] ?? '').split(':').map((one) => join(one, 'passt'))) {
  if (!existsSync(path)) continue
  execFileSync('mount', ['--bind', '/dev/null', path])
  hidden.push(path)
}

const [place] = (await createWire(1, signal)).places
assert(place)
const node = new DrillNode({ name: 'node-1', place, folder, signal })
const formation = new Formation({ signal, progress: console.log }, { nodes: [node], slack: 3 })
await node.found('garden')
node.up()
await formation.wait(async () => ((await node.look())?.isReady ? undefined : 'not ready'), 'up')

const plan = (): Promise<string> => node.type(['run', '--plan', '-p', '8080:80', 'nginx'])
assert.match(await plan(), WARNING)

// The gateway opens with the guest, and the deploy need not get any further.
node.type(['run', '--pull', 'never', 'nginx']).catch(() => {})
const psWarns = async (): Promise<boolean> =>
  WARNING.test(await node.type(['ps', 'nginx']).catch(String))
await formation.wait(async () => ((await psWarns()) ? undefined : 'none'), 'the warning', 300_000)
assert.match(await node.type(['run', '--plan', '--name', 'other', 'nginx']), WARNING)

for (const path of hidden) execFileSync('umount', [path])
await formation.wait(async () => ((await psWarns()) ? 'ps warns' : undefined), 'finding passt')
assert.match(await node.type(['ps', 'nginx']), /^nginx is /)
assert.doesNotMatch(await node.type(['run', '--plan', '--name', 'other', 'nginx']), WARNING)
// Exiting ends the PID namespace, and with it every process that was started.
process.exit(0)
