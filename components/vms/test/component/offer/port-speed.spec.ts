import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { readPortMbit } from '../../../src/component/offer/port-speed.ts'

const ROUTES = `Iface\tDestination\tGateway\tFlags\tRefCnt\tUse\tMetric\tMask\tMTU\tWindow\tIRTT
docker0\t000011AC\t00000000\t0001\t0\t0\t0\t0000FFFF\t0\t0\t0
tun0\t00000000\t0100080A\t0003\t0\t0\t0\t00000080\t0\t0\t0
eno1\t00000000\t0101A8C0\t0003\t0\t0\t100\t00000000\t0\t0\t0
`

it("reads the speed of the default route's interface, if it has one", async () => {
  const root = await mkdtemp(join(tmpdir(), 'port-speed-'))
  onTestFinished(() => rm(root, { recursive: true }))
  const put = async (path: string, text: string): Promise<void> => {
    await mkdir(dirname(root + path), { recursive: true })
    await writeFile(root + path, text)
  }
  expect(await readPortMbit(root)).toBeUndefined()
  await put('/proc/net/route', ROUTES)
  await put('/sys/class/net/eno1/speed', '-1\n')
  expect(await readPortMbit(root)).toBeUndefined()
  await put('/sys/class/net/eno1/speed', '2500\n')
  expect(await readPortMbit(root)).toBe(2_500)
})
