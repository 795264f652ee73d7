/** Runs the README's first container from registries in the LAN of a drill. */
import assert from 'node:assert/strict'
import { execFile, execFileSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { promisify } from 'node:util'
import { startLocalRegistry } from '@mycelium/compose/testing'
import { type DrillLan, SHOP } from '@mycelium/drills/testing'
import { prepareContainerArchive } from '@mycelium/images'
import { pushArchive } from '../support/push-archive.ts'

const PAGE = /^200 nginx\S* "Welcome to nginx!\\n"\n$/

const CLIENT = `const answer = await fetch(process.argv[1])
  console.log(answer.status, answer.headers.get('server'), JSON.stringify(await answer.text()))`

/**
 * Replaces the services of the running project `shop` with the container, so that no second guest
 * has to boot. The caller must have a network namespace of its own.
 * @param address - the project's virtual IP
 */
export async function runFirstContainer(
  lan: DrillLan,
  address: string,
  directory: string,
): Promise<void> {
  const readme = readFileSync(new URL('../../README.md', import.meta.url), 'utf8')
  const [, port] = /-- run -p (\d+):80 nginx /.exec(readme) ?? assert.fail('no line in README')
  const { prefix, address: laptop } = lan.laptop
  const [one, other] = lan.nodes
  const [program = '', ...args] = [...prefix, process.execPath, '-e', CLIENT]
  // A container that has started may not listen yet.
  const waitForPage = () =>
    lan.formation.wait(async () => {
      const asking = promisify(execFile)(program, [...args, `http://${address}:${port}`])
      const said = await asking.then(({ stdout }) => stdout, String)
      return PAGE.test(said) ? undefined : said
    }, 'the page of nginx')

  // This process cannot reach the LAN, so it fills the registries through a local one.
  execFileSync('ip', ['link', 'set', 'lo', 'up'])
  const own = await startLocalRegistry({ prefix: [], address: '127.0.0.1', directory })
  const { archivePath } = await prepareContainerArchive('nginx')
  await pushArchive(archivePath, new URL(`http://${own.host}/v2/nginx/`))
  const inLan = { prefix, address: laptop, directory }
  const secure = await startLocalRegistry({ ...inLan, hasTls: true })

  process.env['NODE_EXTRA_CA_CERTS'] = secure.certificatePath
  const run = ['run', '--name', SHOP, '--replace', '-p', `${port}:80`]
  console.log(await one.type([...run, `${secure.host}/nginx`]))
  await waitForPage()

  // Only a real guest shows that its engine takes new settings while it runs.
  const plain = await startLocalRegistry(inLan)
  console.log(await other.type([...run, '--memory', '64m', '--plain-http', `${plain.host}/nginx`]))
  await waitForPage()
  // A limit depends on the guest's kernel, which the tests on a native engine do not run.
  const limit = await one.type(['exec', SHOP, SHOP, 'cat', '/sys/fs/cgroup/memory.max'])
  assert.equal(limit, `${64 * 2 ** 20}\n`)
}
