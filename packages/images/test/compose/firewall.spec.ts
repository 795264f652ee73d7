/** Tests guest/firewall.c. A script stands in for iptables-restore, and records its input. */
import { execFileSync, spawnSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest'

const NOT_COLLECTED = 255
const folder = mkdtempSync(join(tmpdir(), 'firewall-'))
const at = (name: string): string => join(folder, name)

/** Returns the exit code of a command. The empty one ends the collecting. */
const run = (line: string): number | null =>
  spawnSync(at('program'), line.split(' ').filter(Boolean)).status

/** Returns the lines that were applied since the last call. */
function applied(): string[] {
  const lines = readFileSync(at('applied'), 'utf8').split('\n')
  writeFileSync(at('applied'), '')
  return lines.filter((line) => /^[*-]/.test(line))
}

beforeAll(() => {
  const paths = { FOLDER: folder, RESTORE: at('restore'), FIRST_NAMESPACE: '/proc/self/ns/net' }
  execFileSync('gcc', [
    ...['-Wall', '-Wextra', '-Werror', '-o', at('program')],
    ...Object.entries(paths).map(([name, path]) => `-D${name}="${path}"`),
    ...['../../guest/firewall.c', '../programs/collect-rule.c'].map((source) =>
      join(import.meta.dirname, source),
    ),
  ])
  const restore = `#!/bin/sh\n[ ! -e ${at('refuses')} ] && cat >> ${at('applied')}\n`
  writeFileSync(at('restore'), restore, { mode: 0o755 })
})
beforeEach(() => {
  for (const name of ['filter', 'nat', 'applied']) writeFileSync(at(name), '')
})
afterAll(() => rmSync(folder, { recursive: true }))

test('answers as iptables would, and applies the remaining rules once, in order', () => {
  const codes = {
    '--wait -L -n': 0,
    '--wait -t filter -F DOCKER': 1,
    '--wait -t filter -n -L DOCKER': 1,
    '--wait -t filter -N DOCKER': 0,
    '--wait -t filter -nL DOCKER': 0,
    '--wait -t nat -n -L DOCKER': 1,
    '--wait -t nat -D PREROUTING': 1,
    '--wait -t filter -C FORWARD -j DOCKER': 1,
    '--wait -I FORWARD -j DOCKER': 0,
    '-C FORWARD -j DOCKER': 0,
    '-C FORWARD -j DOCK': 1,
    '-t nat -C FORWARD -j DOCKER': 1,
    '-A FORWARD ! -i docker0 -j DROP': 0,
    '-D FORWARD -j DOCKER': 0,
    '-t filter -C FORWARD -j DOCKER': 1,
    '-t filter -I FORWARD -j DOCKER': 0,
    '-P FORWARD DROP': NOT_COLLECTED,
    '-t mangle -A FORWARD -j DROP': NOT_COLLECTED,
  }
  expect(Object.fromEntries(Object.keys(codes).map((line) => [line, run(line)]))).toEqual(codes)
  expect(applied()).toEqual([])
  expect([run(''), run('')]).toEqual([0, 0])
  const rules = ['-N DOCKER', '-A FORWARD ! -i docker0 -j DROP', '-I FORWARD -j DOCKER']
  expect(applied()).toEqual(['*filter', ...rules])
  expect(run('-C FORWARD -j DOCKER')).toBe(NOT_COLLECTED)
})

test('applies the rules of a published port at once, and goes on collecting', () => {
  const port = 'DOCKER -p tcp --dport 80 -j DNAT --to-destination 172.18.0.2:80'
  for (const line of ['-N DOCKER', `-A ${port}`, `-C ${port}`])
    expect(run(`-t nat ${line}`)).toBe(0)
  expect(applied()).toEqual(['*nat', '-N DOCKER', `-A ${port}`])
  expect([run(`-t nat -D ${port}`), run(`-t nat -C ${port}`)]).toEqual([0, 1])
  expect(applied()).toEqual(['*nat', `-D ${port}`])
})

test.each([
  '-S',
  '-F DOCKER',
  '-N DOCKER',
  '-I DOCKER 1 -j RETURN',
  '-A OTHER -j RETURN',
  '-A DOCKER -i "odd" -j RETURN',
  `-A DOCKER -i ${'x'.repeat(512)}`,
])('leaves unusual command %# to iptables, after the earlier ones', (line) => {
  expect([run('-N DOCKER'), run(line)]).toEqual([0, NOT_COLLECTED])
  expect(applied()).toEqual(['*filter', '-N DOCKER'])
  expect(run('-N LATER')).toBe(NOT_COLLECTED)
})

test('fails while the rules cannot be applied, and loses none', () => {
  run('-N DOCKER')
  writeFileSync(at('refuses'), '')
  expect([run(''), run('-S')]).toEqual([1, 4])
  rmSync(at('refuses'))
  expect(run('')).toBe(0)
  expect(applied()).toEqual(['*filter', '-N DOCKER'])
})
