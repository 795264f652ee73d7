/**
 * Forms a network of three machines, runs `mycelium drill failover --running` on its two gateways
 * as a user would, and prints the results. The second gateway cannot create a network interface, as
 * if it lacked root, and only the long form uses it. Run this in a PID namespace, because the host
 * processes of VMs outlive their parent.
 */
import { join } from 'node:path'
import { CliProcess, createWire, DrillNode, Formation } from '@mycelium/drills/testing'
import { IS_LONG_FORM } from '@mycelium/test-support/long-form'

const [, , program = '', folder = ''] = process.argv
process.argv[1] = program // the program that all nodes run
const { signal } = new AbortController()
await using wire = await createWire(3, signal)
const hideTun = 'mount --bind /dev/null /dev/net/tun && exec "$@"'
const places = wire.places.map((place, at) => {
  const hidden = ['unshare', '--mount', 'sh', '-c', hideTun, 'sh']
  return at === 1 ? { ...place, prefix: [...place.prefix, ...hidden] } : place
})
const roles = [[], ['--gateway', '10.77.0.2/24'], ['--gateway', '10.77.0.1/24', '--no-vms']]
const nodes = places.map((place, at) => {
  return new DrillNode({ name: `node-${at + 1}`, place, folder, signal, args: roles[at] ?? [] })
})

async function runDrill(at: number, kills: number): Promise<void> {
  const data = join(folder, `node-${at + 1}`)
  const drill = new CliProcess({
    prefix: places[at]?.prefix ?? [],
    args: [
      ...['drill', 'failover', '--running', '--kills', `${kills}`, '--seconds', '1', '-o', 'json'],
      ...['--data-dir', data, '--config-dir', join(folder, 'none')],
    ],
  })
  console.log((await drill.result(signal)).trimEnd())
  console.error(drill.complaint)
}

try {
  const context = { signal, progress: (line: string) => console.error(line) }
  await new Formation(context, { nodes, slack: 3 }).form()
  await runDrill(2, 2)
  if (IS_LONG_FORM) await runDrill(1, 1)
  const { vms } = (await nodes[2]?.command('vm.list', {})) ?? { vms: [] }
  console.log(JSON.stringify(vms))
} finally {
  await Promise.all(nodes.map((node) => node.failMachine()))
}
