/**
 * usage: kubernetes-recovery.ts BUNDLE FOLDER, as the first process of a PID namespace
 *
 * Backs up a network with a Kubernetes cluster, loses all machines, and follows the manual to
 * recover it. The new machine has another host name than the node whose identity it takes.
 */
import assert from 'node:assert/strict'
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { Cluster } from '../kubernetes-cluster.ts'
import { IMAGE } from '../kubernetes-images.ts'

const [bundle = '', folder = ''] = process.argv.slice(2)
process.argv[1] = bundle
const cluster = await Cluster.create(folder, AbortSignal.timeout(1_400_000))
const [one, two] = cluster.machines
const kubectl = cluster.kubectl.bind(cluster)
const until = cluster.until.bind(cluster)
const target = join(folder, 'backups')

const claim = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '64Mi' } } }
const container = {
  name: 'notes',
  image: IMAGE,
  command: ['sleep', '1d'],
  envFrom: [{ secretRef: { name: 'hidden' } }],
  volumeMounts: [{ name: 'data', mountPath: '/data' }],
}
const NOTES = {
  apiVersion: 'apps/v1',
  kind: 'StatefulSet',
  metadata: { name: 'notes' },
  spec: {
    selector: { matchLabels: { name: 'notes' } },
    volumeClaimTemplates: [{ metadata: { name: 'data' }, spec: claim }],
    template: {
      metadata: { labels: { name: 'notes' } },
      spec: { terminationGracePeriodSeconds: 1, containers: [container] },
    },
  },
}

const inPod = (script: string): Promise<string> => kubectl('exec notes-0 -- sh -c', script)

/** Backs up from the machine `two`, and returns the passphrase. */
async function backUp(): Promise<string> {
  mkdirSync(target)
  const { passphrase } = JSON.parse(await two.node.type(['backup', 'to', target, '-o', 'json']))
  await until('the first backup is made', async () => {
    const { activity, items } = await two.node.command('backup.show', {})
    assert(activity === undefined && items.length > 0 && items.every(({ saved }) => saved))
  })
  await two.node.type(['backup', 'run'])
  return passphrase
}

await cluster.runAndExit(async () => {
  await kubectl('create secret generic hidden --from-literal=WORD=unheard-of')
  await cluster.apply(NOTES)
  await until('a pod has written to its volume', () => inPod('echo kept >/data/note && sync'))
  const passphrase = await backUp()
  await cluster.outsider.node.loseEverything()
  await Promise.all(cluster.machines.map((machine) => machine.replace()))
  cluster.say('all machines are lost')

  await one.node.type(['recover', target, '--passphrase-file', '-'], passphrase)
  one.node.up()
  await until('the volume is recovered', async () => {
    const { problems } = await one.node.command('backup.show', {})
    assert(
      problems.some(({ name }) => name === 'backup-paused'),
      problems[0]?.message,
    )
  })
  await two.node.join((await one.node.command('token.create', {})).token)
  two.node.up()
  await until('', () => cluster.status(two))
  await cluster.enable([one, two])
  await until('the pod runs again, with its secret and its file', async () =>
    assert.equal(await inPod('echo $WORD; cat /data/note'), 'unheard-of\nkept\n'),
  )
  await until('the lost machines are no Nodes', async () =>
    assert.equal(await kubectl('get nodes -o jsonpath={..metadata.name}'), 'one two'),
  )
})
