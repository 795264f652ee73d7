/**
 * usage: container.ts BUNDLE FOLDER, as the first process of a PID namespace
 *
 * A container in a confined namespace converts 1,000 inputs with curl, which repeats nothing. One
 * of three workers loses power meanwhile. Before its grant and after it, the container is refused.
 */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import { copyFileSync, mkdirSync, writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { prepareContainerArchive } from '@mycelium/images'
import { upperCase } from '../../../packages/processes/test/task/commands.ts'
import { folder, formWorkers, note, signal } from '../workers-kit.ts'

const COUNT = 1_000
const CURL = '/usr/bin/curl'
const API = 'http://mycelium-tasks.internal/v1'
const module = await upperCase()
const hash = createHash('sha256').update(module).digest('hex')

const files = join(folder, 'photos/app')
mkdirSync(files, { recursive: true })
const libraries = execFileSync('ldd', [CURL], { encoding: 'utf8' }).match(/\/\S+/g) ?? []
for (const path of [CURL, ...libraries]) copyFileSync(path, join(files, basename(path)))
writeFileSync(join(files, 'upper.wasm'), module)
writeFileSync(join(files, 'fetch'), 'exec /app/ld-* --library-path /app /app/curl -sS "$@"')
writeFileSync(
  join(files, 'convert'),
  String.raw`mkdir /tmp/in /tmp/out && cd /tmp || exit
  for n in $(seq ${COUNT}); do
    echo "photo $n" > in/$n
    [ $n = 1 ] || echo next
    echo "url = ${API}/run/${hash}"
    echo "data-binary = @in/$n"
    echo "output = out/$n"
    echo 'write-out = "%{stderr}%{http_code} %header{mycelium-workers} %{filename_effective}\n"'
  done > requests
  sh /app/fetch --no-progress-meter --parallel --parallel-max 8 --config requests 2>&1`,
)
const app = {
  image: 'mycelium-busybox:1',
  command: ['sleep', '100000'],
  stop_signal: 'SIGKILL',
  volumes: ['./app:/app:ro'],
}
writeFileSync(join(folder, 'photos/compose.yaml'), JSON.stringify({ services: { app } }))

const { home, workers, victim, formation } = await formWorkers('--gateway', '10.77.0.1/24')
await home.type(['namespace', 'create', 'shop', '--tasks', '6'])
const { archivePath } = await prepareContainerArchive('busybox')
const options = '--namespace shop --cpus 1 --memory 512 --standbys 0 --ttl 60000'.split(' ')
await home.type(['deploy', join(folder, 'photos'), '--archive', archivePath, ...options])
note('photos is deployed')

const IN_CONTAINER = ['exec', 'photos', 'app', 'sh']
const upload = (): Promise<string> =>
  home.type([
    ...[...IN_CONTAINER, '/app/fetch', '--max-time', '60', '--write-out', '%{http_code}'],
    ...['--data-binary', '@/app/upper.wasm', `${API}/blobs`],
  ])
async function untilUploadSays(pattern: RegExp): Promise<void> {
  await formation.wait(async () => {
    const said = await upload().catch(String)
    return pattern.test(said) ? undefined : said
  }, `an upload that says ${pattern.source}`)
  note(`an upload says ${pattern.source}`)
}
const REFUSED = /photos may not submit tasks. To do: mycelium task grant photos"\}\}\n403$/

// The API runs for another guest's grant, which does not admit this one.
const vm = { name: 'other', image: 'redis', memoryMebibytes: 128, backups: 0, ttlMs: 60_000 }
await home.command('vm.create', vm)
await home.type(['task', 'grant', 'other'])
await untilUploadSays(REFUSED)
await home.command('vm.stop', { name: 'other' })
await home.type(['task', 'grant', 'photos'])
await untilUploadSays(new RegExp(`"hash":"${hash}".*\n200$`))

const converting = home.begin([...IN_CONTAINER, '/app/convert'])
const isDue = async () => (converting.hasSaid(/out\/250\n/) ? undefined : converting.complaint)
await formation.wait(isDue, 'a quarter of the results')
await victim.pullPlug()
assert(!converting.hasSaid(/out\/1000\n/), 'all was done before the plug was pulled')
note(`${victim.name} has lost power`)

const responses = (await converting.result(signal)).trim().split('\n')
const numbers = Array.from({ length: COUNT }, (_, index) => index + 1)
const fields = responses.map((line) => line.split(' '))
assert.deepEqual(
  fields.map(([status, , file]) => `${status} ${file}`).sort(),
  numbers.map((number) => `200 out/${number}`).sort(),
)
const counts = workers.map(({ id }) => fields.filter(([, worker]) => worker === id).length)
note(`the workers have computed ${counts.join(', ')} results`)
assert(counts.every((count) => count > 0))
assert.equal(
  await home.type([...IN_CONTAINER, '-c', `cd /tmp/out && cat $(seq ${COUNT})`]),
  numbers.map((number) => `PHOTO ${number}\n`).join(''),
)

await home.type(['task', 'revoke', 'photos'])
await untilUploadSays(REFUSED)
process.exit(0)
