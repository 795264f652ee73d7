/** Expands the `${…}` in the texts of a Dokploy template: its variables, and its generators. */
import type { WantedPassword } from '../../model/project-source.ts'
import type { TemplateVariables } from './dialect.ts'

/** Stands for a generated domain, until it is known which port the domain leads to. */
export const DOMAIN_MARK: RegExp = /mycelium-domain-\w+-end/g
/** Stands for a value that depends on the time or on a signature, which the guest cannot make. */
export const UNKNOWN_MARK = 'mycelium-unknown-value'

/** How deeply variables may refer to other variables. */
const DEPTH_MAX = 32
/** The value of `${randomPort}`. A project has its own address, so any port is free. */
const ANY_PORT = '20000'

export class DokployValues {
  readonly #definitions: ReadonlyMap<string, string>
  /** The first environment variable that has each value. */
  readonly #names: ReadonlyMap<string, string>
  readonly #variables: TemplateVariables
  readonly #known = new Map<string, string>()

  constructor(
    template: {
      readonly definitions: ReadonlyMap<string, string>
      readonly environment: readonly (readonly [string, string])[]
    },
    variables: TemplateVariables,
  ) {
    this.#definitions = template.definitions
    this.#names = new Map(template.environment.toReversed().map(([name, value]) => [value, name]))
    this.#variables = variables
  }

  /**
   * Expands a text. What is neither a generator nor a variable stays as it is.
   * @param owner - the name under which the guest keeps what is generated for this text
   */
  expand(text: string, owner: string, depth = 0): string {
    let count = 0
    const nextName = (): string => (count++ === 0 ? owner : `${owner}_${count}`)
    return text.replaceAll(/\$\{([^${}]+)\}/g, (whole, word: string) => {
      const value = this.#generate(word, nextName) ?? this.#valueOf(word, depth) ?? whole
      this.#variables.isTooLarge ||= depth > DEPTH_MAX
      return this.#variables.counted(value)
    })
  }

  /**
   * A variable takes the name of the first environment variable that it is assigned to. The user
   * can therefore set it in `.env`, for all of its uses.
   */
  #valueOf(word: string, depth: number): string | undefined {
    const definition = this.#definitions.get(word)
    if (definition === undefined || depth > DEPTH_MAX) return definition
    if (!this.#known.has(word)) {
      // A variable that refers to itself keeps that reference.
      this.#known.set(word, `\${${word}}`)
      const owner = this.#names.get(`\${${word}}`) ?? `DOKPLOY_${word.toUpperCase()}`
      this.#known.set(word, this.#variables.get(owner) ?? this.expand(definition, owner, depth + 1))
    }
    return this.#known.get(word)
  }

  #generate(word: string, nextName: () => string): string | undefined {
    const [, kind, argument] = /^([^:]*)(?::(.*))?$/s.exec(word) ?? []
    const name = (): string => nextName().replaceAll(/\W|^(?=\d)/g, '_')
    const secret = (form: WantedPassword['form'], length: number): string =>
      this.#variables.generate({ name: name(), form, length })
    const size = /^\d+$/.test(argument ?? '') ? Number(argument) : 0
    if (word === 'domain') return `mycelium-domain-${name()}-end`
    if (word === 'email') return 'admin@example.com'
    if (word === 'randomPort') return ANY_PORT
    if (word === 'username') return secret('letters', 12)
    if (word === 'uuid') return secret('uuid', 36)
    if (kind === 'password') return secret('alphanumeric', size || 16)
    if (kind === 'base64') return secret('base64', size || 32)
    if (kind === 'hash') return secret('hex', size || 8)
    if (kind === 'jwt' && size > 0) return secret('hex', 2 * size)
    return /^(?:jwt|timestamp(?:m?s)?)$/.test(kind ?? '') ? UNKNOWN_MARK : undefined
  }
}
