import { prepareComposeProgram } from '@mycelium/images'
import { beforeAll, expect, it } from 'vitest'
import { publishedPortsOf } from '../../src/core/model/lan-ports.ts'
import { read } from './folder-kit.ts'

beforeAll(async () => void (await prepareComposeProgram()), 600_000)

const publishing = (range: string) =>
  read({
    'compose.yaml': `services: { ftp: { image: ftp, ports: ['21:21', '${range}:${range}'] } }`,
  })

it('shows a range as one, and warns of the time that its start takes', async () => {
  const { source, warnings } = await publishing('30000-30100')
  expect(publishedPortsOf(source.ports)).toEqual(['21/tcp', '30000-30100/tcp'])
  expect(warnings).toEqual([expect.stringContaining('102 ports, so each start may take minutes')])
})

it('names the way to publish more ports than are allowed', async () => {
  await expect(publishing('30000-31100')).rejects.toThrow(/network_mode: host.*--lan-device/)
})
