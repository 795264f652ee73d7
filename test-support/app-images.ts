/**
 * Builds the container images of real applications from packages, so that no registry is needed.
 * `app-files/NAME/` has the files that an image gets besides. It needs root.
 */
import { execFileSync } from 'node:child_process'
import { hash } from 'node:crypto'
import * as fs from 'node:fs'
import { basename, join } from 'node:path'
import { archiveRoot } from '../packages/images/src/compose/root-folder.ts'
import { openBuildContext } from '../packages/images/src/guest/build-context.ts'
import { programDirectory } from './conda-programs.ts'
import { runTool } from './system.ts'

interface Recipe {
  /** The packages of Debian 12. They are unpacked with their dependencies, and not configured. */
  readonly packages: readonly string[]
  /** The directories in which every user may write. */
  readonly writable?: readonly string[]
  /** Completes the root file system. */
  readonly finish?: (root: string) => void
  /** Patterns of further paths to leave out. An emulated guest loads only about 1 MB/s. */
  readonly unused?: readonly string[]
  /** The field `config` of the image's configuration. */
  readonly config: object
}

const PATH = 'PATH=/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin'
const ACCOUNTS = { root: 0, 'www-data': 33, mysql: 999, app: 1_000, mosquitto: 1_883 }
const UNUSED = [
  ...['dev', '{,usr/}lib/{,*/}systemd', 'usr/bin/perl*', 'usr/lib/*/{gconv,perl*,libperl*}'],
  'usr/share/{doc,man,locale,info,perl*,fonts,javascript,nodejs,X11,maven-repo,zoneinfo/right}',
]
const NODE_RED = 'node-red@4.1.18'

const RECIPES = {
  probe: { packages: ['iproute2', 'iptables', 'kmod'], writable: ['mnt'], config: {} },
  wordpress: {
    packages: [
      ...['apache2-bin', 'libapache2-mod-php8.2', 'php8.2-mysql', 'php8.2-opcache'],
      ...['wordpress', 'wordpress-theme-twentytwentythree', 'media-types', 'tzdata'],
    ],
    writable: ['var/www/html'],
    finish: moveWordPress,
    unused: [
      ...['usr/share/wordpress', 'usr/src/wordpress/.htaccess', 'usr/share/apache2/icons'],
      ...['usr/bin/{mariadb*,my*,aria_*,perror,replace,resolve*,php*}', 'usr/lib/file'],
      'usr/lib/*/lib{x265,SvtAv1Enc,aom,rav1e,dav1d}.*',
    ],
    config: {
      ...{ Entrypoint: ['entrypoint'], StopSignal: 'SIGWINCH' },
      Cmd: ['apache2', '-f', '/etc/apache2/apache2.conf', '-DFOREGROUND'],
    },
  },
  mariadb: {
    packages: ['mariadb-server-core', 'mariadb-client-core'],
    writable: ['run/mysqld', 'var/lib/mysql'],
    unused: ['usr/bin/{mariadb-*,innochecksum,my_print_defaults,resolveip}'],
    config: { User: 'mysql', Entrypoint: ['entrypoint'], Cmd: ['mariadbd'] },
  },
  'node-red': {
    packages: ['libstdc++6', 'libatomic1'],
    writable: ['data'],
    finish: addNodeRed,
    unused: ['opt/**/*.{map,ts,mts,cts,md}', 'opt/node-red/node_modules/npm/{docs,man}'],
    config: {
      ...{ User: 'app', WorkingDir: '/opt/node-red' },
      Cmd: ['node', 'node_modules/node-red/red.js', '--userDir', '/data', 'flows.json'],
      // As in the official image, each health check starts Node.
      Healthcheck: { Test: ['CMD', 'node', '/healthcheck'] },
    },
  },
  mosquitto: {
    packages: ['mosquitto'],
    writable: ['mosquitto/data'],
    config: { Cmd: ['mosquitto', '-c', '/mosquitto/config/mosquitto.conf'] },
  },
  gitea: {
    packages: ['git', 'bash'],
    writable: ['data'],
    finish: (root) => addCondaProgram(root, 'gitea'),
    unused: ['usr/{bin,lib/git-core}/{scalar,git-{shell,daemon,http-*,imap-*,remote-*,sh-*}}'],
    config: {
      ...{ User: 'app', Entrypoint: ['entrypoint'], Cmd: ['gitea', 'web'] },
      Env: [PATH, 'GITEA_WORK_DIR=/data', 'USER=app'],
    },
  },
  prometheus: {
    packages: ['prometheus', 'prometheus-node-exporter'],
    writable: ['prometheus'],
    unused: ['usr/bin/promtool'],
    config: {
      ...{ User: 'app', WorkingDir: '/etc/prometheus' },
      Cmd: ['prometheus', '--config.file=prometheus.yml', '--storage.tsdb.path=/prometheus'],
    },
  },
  tomcat: {
    packages: ['openjdk-17-jre-headless', 'tomcat10', 'tomcat10-examples'],
    writable: ['logs', 'temp', 'work', 'webapps'].map((name) => `srv/tomcat/${name}`),
    finish: setUpTomcat,
    unused: ['usr/lib/jvm/*/lib/{ct.sym,server/classes_nocoops.jsa}'],
    config: {
      Cmd: ['/usr/share/tomcat10/bin/catalina.sh', 'run'],
      Env: [PATH, 'JAVA_HOME=/usr/lib/jvm/java-17-openjdk-amd64', 'CATALINA_BASE=/srv/tomcat'],
    },
  },
  radicale: {
    packages: ['radicale', 'tzdata'],
    writable: ['data'],
    finish: compilePython,
    config: {
      Cmd: ['radicale', '--config=', '--hosts=0.0.0.0:5232', '--storage-filesystem-folder=/data'],
    },
  },
  mongodb: {
    packages: [],
    writable: ['data/db'],
    finish: (root) => addCondaProgram(root, 'mongod'),
    config: { User: 'app', Cmd: ['mongod', '--bind_ip_all'] },
  },
} satisfies Readonly<Record<string, Recipe>>

export type ImageName = keyof typeof RECIPES

/** Returns the path of the archive of `apps/NAME:1`, in the format of `docker save`. */
export async function prepareImage(name: ImageName): Promise<string> {
  const { packages, writable = [], finish, unused = [], config }: Recipe = RECIPES[name]
  const own = join(import.meta.dirname, 'app-files', name)
  const files = fs.globSync('**/*', { cwd: own, withFileTypes: true }).filter((one) => one.isFile())
  const texts = files.map((one) => fs.readFileSync(join(one.parentPath, one.name), 'utf8')).sort()
  // A test runner rewrites the text of functions, so this file stands for that of `finish`.
  const code = String(finish && fs.readFileSync(import.meta.filename, 'utf8'))
  const version = hash('sha256', JSON.stringify([RECIPES[name], UNUSED, code, texts]))
  await using build = await openBuildContext({})
  const made = await build.cache.getOrBuild(`app-${name}-${version.slice(0, 16)}`, async (to) => {
    const root = join(to, 'root')
    const list = ['busybox-static', 'libc6', ...packages].join()
    const script = ['test-support/debian-root.sh', root, list, 'bookworm', 'extract']
    runTool('unshare', ['--mount', 'sh', ...script])
    addBase(root, writable)
    finish?.(root)
    if (files.length > 0) fs.cpSync(own, root, { recursive: true })
    for (const path of fs.globSync([...UNUSED, ...unused], { cwd: root })) remove(join(root, path))
    const image = { tag: `apps/${name}:1`, config: { Env: [PATH], ...config } }
    await archiveRoot({ root, archivePath: join(to, 'image.tar'), ...image }, build)
    remove(root)
  })
  return join(made, 'image.tar')
}

function remove(path: string): void {
  fs.rmSync(path, { recursive: true, force: true })
}

/** Adds the accounts, the writable directories, and BusyBox for the programs that are missing. */
function addBase(root: string, writable: readonly string[]): void {
  for (const path of ['usr/bin', 'usr/local/bin'])
    fs.mkdirSync(join(root, path), { recursive: true })
  for (const path of ['tmp', 'var/tmp', 'run', ...writable]) {
    fs.mkdirSync(join(root, path), { recursive: true })
    fs.chmodSync(join(root, path), 0o1777)
  }
  const accounts = Object.entries(ACCOUNTS)
  const users = accounts.map(([name, id]) => `${name}:x:${id}:${id}::/data:/bin/sh\n`)
  fs.writeFileSync(join(root, 'etc/passwd'), users.join(''))
  fs.writeFileSync(join(root, 'etc/group'), accounts.map(([it, id]) => `${it}:x:${id}:\n`).join(''))
  const applets = execFileSync(join(root, 'bin/busybox'), ['--list'], { encoding: 'utf8' })
  const own = fs.globSync('{,usr/}{bin,sbin}/*', { cwd: root }).map((path) => basename(path))
  for (const applet of applets.trim().split('\n')) {
    if (own.includes(applet)) continue
    for (const path of ['bin', 'usr/bin']) fs.symlinkSync('/bin/busybox', join(root, path, applet))
  }
}

/** Copies a program of conda-forge with its libraries, which it finds in `../lib`. */
function addCondaProgram(root: string, name: string): void {
  const program = join(programDirectory('app-programs'), name)
  addStripped(program, join(root, 'usr/local/bin'))
  const libraries = execFileSync('ldd', [program], { encoding: 'utf8' })
  fs.mkdirSync(join(root, 'usr/local/lib'), { recursive: true })
  for (const [path] of libraries.matchAll(/\S+\/app-programs\/\S+/g))
    addStripped(path, join(root, 'usr/local/lib'))
}

function addStripped(file: string, directory: string): void {
  runTool('strip', ['-o', join(directory, basename(file)), file])
}

/** Debian's WordPress links to other packages, whereas the official image has it in one piece. */
function moveWordPress(root: string): void {
  const script = 'find -L /usr/share/wordpress -type l -exec rm {} + && cp -rL "$0" "$1"'
  fs.mkdirSync(join(root, 'usr/src'), { recursive: true })
  runTool('chroot', [root, 'sh', '-c', script, '/usr/share/wordpress', '/usr/src/wordpress'])
}

function addNodeRed(root: string): void {
  addStripped(process.execPath, join(root, 'usr/local/bin'))
  const options = ['--silent', '--ignore-scripts', '--omit=dev', '--omit=optional']
  runTool('npm', ['install', ...options, '--prefix', join(root, 'opt/node-red'), NODE_RED], root)
}

/** An archive has no file times, so the byte code must not depend on them. */
function compilePython(root: string): void {
  const compile = 'python3 -m compileall -qf --invalidation-mode unchecked-hash /usr/lib/python3*'
  // A file that does not compile is harmless, unless it is imported.
  runTool('chroot', [root, 'sh', '-c', `${compile} || [ $? = 1 ]`])
}

function setUpTomcat(root: string): void {
  const [base, examples] = [join(root, 'srv/tomcat'), '/usr/share/tomcat10-examples/examples']
  fs.cpSync(join(root, 'usr/share/tomcat10/etc'), join(base, 'conf'), { recursive: true })
  fs.symlinkSync('/usr/share/tomcat10-root/default_root', join(base, 'webapps/ROOT'))
  fs.symlinkSync(examples, join(base, 'webapps/examples'))
  // That file admits only clients on the same machine.
  remove(join(root, examples, 'META-INF/context.xml'))
}
