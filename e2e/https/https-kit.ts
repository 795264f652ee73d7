/** A project that streams numbers, and the clients that read them on the test LAN's laptop. */
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { lan } from '../support/project-network-kit.ts'

const DOWNLOAD = String.raw`#!/bin/sh
printf 'Content-Type: text/plain\r\n\r\n'
while printf '%4000d\n' $((count += 1)); do sleep 0.3; done`

/**
 * The server's side of RFC 6455, for text frames of nine characters. The network probes each route
 * with a plain request, and would take an upgrade for no answer.
 */
const WEB_SOCKET = String.raw`while IFS=$' \r' read -r name value && [ "$name" ]; do
  case $name in [Ss]ec-[Ww]eb[Ss]ocket-[Kk]ey:) key=$value; esac
done
[ "$key" ] || { printf 'HTTP/1.1 426 \r\nContent-Length: 0\r\nConnection: close\r\n\r\n'; exit; }
sum=$(printf %s258EAFA5-E914-47DA-95CA-C5AB0DC85B11 $key | sha1sum |
  cut -c -40 | xxd -r -p | base64)
printf 'HTTP/1.1 101 \r\nUpgrade: websocket\r\nConnection: Upgrade\r\n'
printf 'Sec-WebSocket-Accept: %s\r\n\r\n' $sum
while printf '\201\011%9d' $((count += 1)); do sleep 0.3; done`

/** Writes a project whose labels route its page and `/ws`. The page has `text`. */
export function writeSite(folder: string, name: string, text: string, more: object = {}): void {
  const files = join(folder, name, 'app')
  mkdirSync(join(files, 'cgi-bin'), { recursive: true })
  writeFileSync(join(files, 'cgi-bin/download'), DOWNLOAD, { mode: 0o755 })
  const client = '#!/bin/sh\necho; printf %s $HTTP_X_FORWARDED_FOR'
  writeFileSync(join(files, 'cgi-bin/client'), client, { mode: 0o755 })
  writeFileSync(join(files, 'socket'), WEB_SOCKET)
  const start = `cp -r /app /www; printf ${text} > /www/index.html; httpd -h /www
    exec nc -ll -p 81 -e sh /app/socket`
  const app = {
    ...{ image: 'mycelium-busybox:1', command: ['sh', '-c', start], stop_signal: 'SIGKILL' },
    volumes: ['./app:/app:ro'],
    labels: {
      caddy: `${name}.example.test`,
      'caddy.reverse_proxy_0': '{{upstreams 80}}',
      'caddy.reverse_proxy_1': '/ws {{upstreams 81}}',
    },
    deploy: { update_config: { order: 'start-first', monitor: '5s' } },
    ...more,
  }
  writeFileSync(join(folder, name, 'compose.yaml'), JSON.stringify({ services: { app } }))
}

/** Checks that one connection delivers 1, 2, 3 and so on. */
export class Numbers {
  #last = 0
  #fault: string | undefined

  /** Takes the lines of a program on the laptop. */
  static of(words: readonly string[]): Numbers {
    const numbers = new Numbers()
    const [program = '', ...args] = [...lan.laptop.prefix, ...words]
    const child = spawn(program, args).on('exit', (code) => numbers.take(`exit code ${code}`))
    createInterface(child.stdout).on('line', (line) => numbers.take(line))
    return numbers
  }

  take(text: string): void {
    if (Number(text) !== ++this.#last) this.#fault ??= `${text.trim()} in place of ${this.#last}`
  }

  async goesOn(): Promise<void> {
    const wanted = this.#last + 5
    const check = async () => (this.#fault || this.#last >= wanted ? undefined : 'it is silent')
    await lan.formation.wait(check, 'the connection', 15_000)
    assert.equal(this.#fault, undefined)
  }
}
