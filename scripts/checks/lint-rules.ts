/** The lint rules that oxlint lacks, as its plugin. .oxlintrc.json says where each applies. */
import { existsSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'

/** The part of ESLint's rule context, which oxlint implements, that these rules use. */
interface Context {
  readonly filename: string
  readonly sourceCode: { readonly lines: readonly string[]; getText(node?: object): string }
  report(problem: { readonly message: string; readonly node?: object; readonly loc?: object }): void
}

interface Rule {
  /** Returns a function for each selector of syntax nodes. It is called with each match. */
  create(context: Context): Readonly<Record<string, (node: object) => void>>
}

const COLUMNS_MAX = 100
/** Matches "door" and "house" as a word of a name, in any of our cases. */
const FORMER_WORD = '/(^door|^house|Door|House)s?([A-Z]|$)|(^|_)(DOOR|HOUSE)S?(_|$)/'
/** The names that `@mycelium/spores/component` still exports for users of earlier releases. */
const STORE_NAME = '/Store|Record|Codec|Holders|SealedCopies|[sS]hared?Key/'
/** The names of other packages that `@mycelium/vms` still exports for users of earlier releases. */
const FORMER_VMS_NAME = `/^(${[
  'answerWith|ChannelStream|checkGuestPath|checkWay|gatewaySubnetOverlapping|GuestPathResult',
  'internalZoneOf|isOverlapping|LAN_COMMANDS|localNamesOf|NameQuery|NamespaceRecord',
  'NAMESPACES_PREFIX|namespaceStore|NETWORK_ADDRESS_SERVICE|NetworkAddress|NetworkAddressContext',
  'placeOfAddress|refuseUnknownNamespace|Resolver|Usage|VM_TTL_MS|vmName|VMS_PREFIX|vmSubnetsIn',
].join('|')})$/`

function forbidLines(isForbidden: (text: string) => boolean, message: string): Rule {
  return {
    create: (context) => ({
      Program: () => {
        for (const [index, text] of context.sourceCode.lines.entries())
          if (isForbidden(text)) context.report({ message, loc: { line: index + 1, column: 0 } })
      },
    }),
  }
}

function forbid(selector: string, message: string): Rule {
  return { create: (context) => ({ [selector]: (node) => context.report({ message, node }) }) }
}

/** The modules whose functions open TCP connections, and the names of those functions. */
const DIALING_MODULE = '/^(node:(net|tls|https?|http2)|ws|nodemailer|@libp2p.tcp)$/'
const DIALER = '/^(connect|createConnection|request|get|WebSocket|createTransport|tcp)$/'
/** Matches a first argument that names a Unix socket, or a connection that is open. */
const NO_DIAL = /^(?:[\w.#]*path|\{ path\b)|\b(?:sock(?:et)?|connection|createConnection)\b/i

/** Reports the calls that may connect to a name, in a file that does not use `connectPatiently`. */
const connectPatiently: Rule = {
  create: (context) => {
    const text = (node?: object): string => context.sourceCode.getText(node)
    if (text().includes('connectPatiently(')) return {}
    const dialers = new Set(['fetch'])
    const from = `ImportDeclaration[source.value=${DIALING_MODULE}] >`
    const message = 'Use openSocket or connectPatiently of @mycelium/interface/net.'
    const functions = new Set(
      text()
        .matchAll(/(?:function|const) (\w+)/g)
        .map(([, name]) => name),
    )
    return {
      [`${from} :matches([imported.name=${DIALER}], :not(ImportSpecifier, Literal))`]: (node) =>
        void dialers.add(text(node).split(' ').at(-1) ?? ''),
      'CallExpression, NewExpression': (node) => {
        const { callee, arguments: all } = node as { callee: object; arguments: object[] }
        const [, name = ''] = /^(\w+)(?:\.\w+)?$/.exec(text(callee)) ?? []
        if (!dialers.has(name) || functions.has(name)) return
        if (!all[0] || !NO_DIAL.test(text(all[0]))) context.report({ message, node })
      },
    }
  },
}

/** Each matches a text that is a program, and no single command with its arguments. */
const PROGRAM_TEXTS = [
  /(?:;|\n) *do\s[^]*\sdone\b|(?:;|\n) *then\s[^]*\sfi\b|\besac\b|^set -\w*e|^#!.*\n.+\n./m,
  /"\$[@\d?][^]*(?:[;\n]|&&|\|\|) *\S|(?:;|&&|\|\|) *(?:exec|exit)\b/,
  /\b(?:require|getBuiltinModule)\(['"]|^data:\w+\/javascript/,
]
/** Matches the code before an argument that an interpreter runs. */
const BEFORE_PROGRAM = /(?:'--eval',|'perl', \['-e',|new Worker\(|sh', '-e?c',)\s*$/
const SEVERAL_COMMANDS = /[;\n|(]|&&/

/** Reports strings that read like a program, or that have several commands for an interpreter. */
const noProgramString: Rule = {
  create: (context) => ({
    'Literal[raw=/^["\']/], TemplateLiteral': (node) => {
      const { start, value, quasis } = node as {
        readonly start: number
        readonly value?: string
        readonly quasis?: readonly { readonly value: { readonly cooked: string | null } }[]
      }
      const text = value ?? quasis?.map((part) => part.value.cooked).join('x') ?? ''
      const before = (): string => context.sourceCode.getText().substring(start - 40, start)
      const isRun = SEVERAL_COMMANDS.test(text) && BEFORE_PROGRAM.test(before())
      if (!isRun && !PROGRAM_TEXTS.some((pattern) => pattern.test(text))) return
      const message = 'Put the program in a file, and load it with @mycelium/interface/embed.'
      context.report({ message, node })
    },
  }),
}

/** The deprecated members of `RunningComponent`, and those of `Component`. */
const FORMER_SLOT =
  '/^(management|naming|sites|discovery|judge|supplier|promotions|maintenance|tracer)$/'
const FORMER_DECLARATION = '/^(isJudge|isSupplier|loadStandalone)$/'
/** The deprecated members of `NodeContext`, with the key that brings each. */
const KEY_OF_MEMBER: Readonly<Record<string, string>> = {
  configuration: 'CONFIGURATION_SERVICE',
  releases: 'RELEASES_SERVICE',
  loader: 'LOADER_SERVICE',
  keepFormerKey: 'FORMER_KEY_SERVICE',
  serveCommands: 'REMOTE_COMMANDS_SERVICE',
  callAs: 'REMOTE_COMMANDS_SERVICE',
  declaredSecrets: 'DECLARED_SECRETS_SERVICE',
}

/** Returns the text of the nearest `component.ts` in or above a directory. */
function declarationAbove(folder: string): string {
  const path = join(folder, 'component.ts')
  if (existsSync(path)) return readFileSync(path, 'utf8')
  return folder.endsWith('/src') ? '' : declarationAbove(dirname(folder))
}

/** The compiler accepts these reads, but a built-in component without the key finds nothing. */
const noMemberWithoutKey: Rule = {
  create: (context) =>
    Object.fromEntries(
      Object.entries(KEY_OF_MEMBER).map(([name, key]) => [
        `MemberExpression > Identifier.property[name=${name}], ObjectPattern > [key.name=${name}]`,
        (node: object) => {
          if (declarationAbove(dirname(context.filename)).includes(key)) return
          context.report({ message: `Only a component that needs ${key} has this.`, node })
        },
      ]),
    ),
}

const rules: Readonly<Record<string, Rule>> = {
  // The formatter wraps code, but leaves long comments and strings as they are.
  'max-len': forbidLines(
    (text) => text.length > COLUMNS_MAX && [...text].length > COLUMNS_MAX,
    `This line has more than ${COLUMNS_MAX} columns.`,
  ),
  'no-remedy-label': forbidLines(
    (text) => text.includes('To do:'),
    'Give the remedy as a field: see "Errors and remedies" in CONTRIBUTING.md.',
  ),
  'remedy-is-a-field': forbid(
    [
      'NewExpression[callee.name=/.Error$/][arguments.0.callee.name="toDo"]',
      'ImportSpecifier[imported.name="splitRemedy"]',
    ].join(', '),
    'Pass the field `remedy` on, and do not search a message for it.',
  ),
  'connect-patiently': connectPatiently,
  'no-program-string': noProgramString,
  'no-export-all': forbid('ExportAllDeclaration', 'Name what is exported.'),
  'no-recursive-readdir': forbid(
    'CallExpression[callee.name=/^readdir/] > ObjectExpression > [key.name="recursive"]',
    'It follows symlinks: use listTree of @mycelium/disk.',
  ),
  'no-current-date': forbid(
    'NewExpression[callee.name="Date"][arguments.length=0]',
    'src/core/ is deterministic: take it as an argument.',
  ),
  // Aliases at a package's entry and the keys of data match none of these selectors.
  'no-former-names': forbid(
    [
      `[id.name=${FORMER_WORD}]`,
      `:function > Identifier.params[name=${FORMER_WORD}]`,
      `ClassBody > [key.name=${FORMER_WORD}]`,
      `ImportSpecifier[imported.name=${FORMER_WORD}]`,
    ].join(', '),
    'Write "virtual IP" for "door", and "LAN" for "house".',
  ),
  'no-undeclared-findings': forbid(
    [
      'Property[key.name="faults"][value.type=/Function/]',
      'Property[key.name="fields"] ~ Property[key.name="warnings"]',
      'Property[key.name="status"] Property[key.name="warnings"]',
    ].join(', '),
    'Declare its kind in findings.ts, and report it through the hook `findings`.',
  ),
  'no-special-slot': forbid(
    [
      `ObjectExpression:has(> [key.name="handlers"]) > [key.name=${FORMER_SLOT}]`,
      `Property[key.name=${FORMER_DECLARATION}]`,
      'CallExpression[callee.name="defineComponent"] > * > [key.name="headline"]',
    ].join(', '),
    'Implement a hook: see "Hooks and services of the node" in docs/reference/components.md.',
  ),
  'no-member-without-key': noMemberWithoutKey,
  'findings-in-their-file': forbid(
    'CallExpression[callee.name="defineFindings"]',
    'Declare it in a file named findings.ts, from which its reference page is generated.',
  ),
  'no-store-from-spores': forbid(
    `ImportDeclaration[source.value="@mycelium/spores/component"] > [imported.name=${STORE_NAME}]`,
    'Import stores and shared keys from @mycelium/component/records.',
  ),
  'no-former-export-of-vms': forbid(
    `ImportDeclaration[source.value=/^@mycelium.vms/] > [imported.name=${FORMER_VMS_NAME}]`,
    'Import it from the package that declares it, which its @deprecated tag names.',
  ),
  'no-reexport-of-lan': forbid(
    'ExportNamedDeclaration[source.value=/^@mycelium.lan/] > ' +
      `ExportSpecifier[local.name!=${FORMER_VMS_NAME}]`,
    'Let its users import it from @mycelium/lan.',
  ),
  'no-async': forbid('AwaitExpression, :function[async=true]', 'src/core/ is synchronous.'),
}

export default { meta: { name: 'mycelium' }, rules }
