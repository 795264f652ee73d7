/** Serves one repository with real git, by HTTPS and by SSH. */
import { execFileSync, spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import type { IncomingMessage, ServerResponse } from 'node:http'
import { createServer as createHttpsServer } from 'node:https'
import { type AddressInfo, createServer, type Server, type Socket } from 'node:net'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import ssh2, { type Connection } from 'ssh2'

/** The contents of files by their paths. `-> TARGET` is a link, and `#!` begins a program. */
export type CommitFiles = Readonly<Record<string, string | Buffer>>

/** True if this machine lacks a program that the server or its client needs. */
export const missingGitTools = (): boolean =>
  spawnSync('sh', ['-c', 'for name in git ssh openssl ip; do command -v $name || exit; done'])
    .status !== 0

const GIT_ENV = {
  PATH: process.env['PATH'],
  ...{ GIT_CONFIG_NOSYSTEM: '1', GIT_CONFIG_GLOBAL: '/dev/null' },
  ...{ GIT_AUTHOR_NAME: 'Ann', GIT_COMMITTER_NAME: 'Ann', EMAIL: 'ann@example.invalid' },
}

export class GitServer {
  readonly folder: string = mkdtempSync(join(tmpdir(), 'git-server-'))
  /** The files of the HTTPS certificate, which is its own CA, and of the private deploy key. */
  readonly certificateFile: string = join(this.folder, 'server.pem')
  readonly keyFile: string = join(this.folder, 'deploy-key')
  /** The paths of the requests by HTTPS. */
  readonly requests: string[] = []
  httpsUrl = ''
  sshUrl = ''
  /** The token that HTTPS needs, if any. */
  token: string | undefined
  /** Answers the requests by HTTPS in place of git. */
  intercept: ((response: ServerResponse) => void) | undefined
  /** The names of the host keys that the SSH server has besides its Ed25519 key. */
  readonly #moreHostKeys: string[] = []
  readonly #tree = join(this.folder, 'shop')
  readonly #servers: Server[] = []
  readonly #sockets = new Set<Socket>()

  /** @param host - an address of the network namespace that this process is in */
  static async start(host = '127.0.0.1'): Promise<GitServer> {
    const server = new GitServer()
    await server.#start(host)
    return server
  }

  git(...words: readonly string[]): string {
    return execFileSync('git', words, { cwd: this.#tree, env: GIT_ENV, encoding: 'utf8' }).trim()
  }

  /** Makes a commit that has exactly these files, and returns its id. */
  commit(files: CommitFiles): string {
    this.git('rm', '-rqf', '--ignore-unmatch', '.')
    for (const [name, content] of Object.entries(files)) {
      const [path, start] = [join(this.#tree, name), String(content.slice(0, 3))]
      mkdirSync(dirname(path), { recursive: true })
      if (start === '-> ') symlinkSync(content.slice(3), path)
      else writeFileSync(path, content, { mode: start.startsWith('#!') ? 0o755 : 0o644 })
    }
    this.git('add', '--all')
    this.git('commit', '--quiet', '--allow-empty', '--message', 'Change the shop')
    return this.git('rev-parse', 'HEAD')
  }

  /** Gives the SSH server a new key, and returns its fingerprint as OpenSSH prints it. */
  renewHostKey(): string {
    return this.#makeKey(join(this.folder, 'host-key'))
  }

  /** Gives the SSH server a further key, and returns its fingerprint. */
  addHostKey(type: 'ecdsa' | 'rsa'): string {
    this.#moreHostKeys.push(`host-key-${type}`)
    return this.#makeKey(join(this.folder, `host-key-${type}`), type)
  }

  [Symbol.dispose](): void {
    for (const server of this.#servers) server.close()
    for (const socket of this.#sockets) socket.destroy()
    rmSync(this.folder, { recursive: true })
  }

  async #start(host: string): Promise<void> {
    mkdirSync(this.#tree)
    this.git('init', '--quiet', '--initial-branch=main')
    this.#makeKey(this.keyFile)
    this.renewHostKey()
    const keyFile = join(this.folder, 'server.key')
    const making = 'req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc -subj /CN=git'
    const files = ['-keyout', keyFile, '-out', this.certificateFile]
    const names = ['-addext', `subjectAltName=IP:${host}`]
    execFileSync('openssl', [...making.split(' '), ...names, ...files], { stdio: 'ignore' })
    const tls = { key: readFileSync(keyFile), cert: readFileSync(this.certificateFile) }
    const https = createHttpsServer(tls, (...exchange) => void this.#answer(...exchange))
    const ssh = createServer((socket) => {
      const hostKeys = ['host-key', ...this.#moreHostKeys].map((file) =>
        readFileSync(join(this.folder, file)),
      )
      new ssh2.Server({ hostKeys }, (client) => this.#serveSsh(client)).injectSocket(socket)
    })
    this.httpsUrl = `https://${host}:${await this.#listen(https, host)}/shop`
    this.sshUrl = `ssh://git@${host}:${await this.#listen(ssh, host)}/shop`
  }

  async #listen(server: Server, host: string): Promise<number> {
    this.#servers.push(server.on('connection', (socket) => this.#sockets.add(socket)))
    await once(server.listen(0, host), 'listening')
    return (server.address() as AddressInfo).port
  }

  #makeKey(file: string, type = 'ed25519'): string {
    rmSync(file, { force: true })
    execFileSync('ssh-keygen', ['-q', '-t', type, '-N', '', '-f', file])
    return execFileSync('ssh-keygen', ['-lf', file], { encoding: 'utf8' }).split(' ')[1] ?? ''
  }

  /** Runs `git http-backend`, which is a CGI program. */
  async #answer(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const { url = '', method, headers } = request
    const [path = '', query] = url.split('?')
    this.requests.push(path)
    if (this.intercept) return this.intercept(response)
    if (this.token && headers.authorization !== `Basic ${btoa(`git:${this.token}`)}`)
      return void response.writeHead(401, { 'WWW-Authenticate': 'Basic realm="git"' }).end()
    const env = {
      ...{ ...GIT_ENV, GIT_PROJECT_ROOT: this.folder, GIT_HTTP_EXPORT_ALL: '1' },
      ...{ PATH_INFO: path, QUERY_STRING: query, REQUEST_METHOD: method },
      CONTENT_TYPE: headers['content-type'],
      HTTP_CONTENT_ENCODING: headers['content-encoding'],
      GIT_PROTOCOL: String(headers['git-protocol']),
    }
    const backend = spawn('git', ['http-backend'], { env, stdio: ['pipe', 'pipe', 'ignore'] })
    request.pipe(backend.stdin.on('error', () => {}))
    const output = await buffer(backend.stdout)
    const end = output.indexOf('\r\n\r\n')
    const fields = output.toString('latin1', 0, end).split('\r\n')
    const { Status = '200', ...more } = Object.fromEntries(
      fields.map((line) => line.split(': ') as [string, string]),
    )
    response.writeHead(Number.parseInt(Status), more).end(output.subarray(end + 4))
  }

  #serveSsh(client: Connection): void {
    const [, allowed] = readFileSync(`${this.keyFile}.pub`, 'utf8').split(' ')
    client.on('error', () => {})
    client.on('authentication', (login) => {
      if (login.method === 'publickey' && login.key.data.toString('base64') === allowed)
        login.accept()
      else login.reject(['publickey'])
    })
    client.on('session', (acceptSession) =>
      acceptSession().on('exec', (accept, reject, { command }) => {
        if (command !== "git-upload-pack '/shop'") return reject()
        const channel = accept()
        const upload = spawn('git', ['upload-pack', this.#tree], { env: GIT_ENV })
        channel.on('close', () => upload.kill()).pipe(upload.stdin.on('error', () => {}))
        upload.stdout.pipe(channel, { end: false })
        upload.on('close', (code) => {
          channel.exit(code ?? 1)
          channel.end()
        })
      }),
    )
  }
}
