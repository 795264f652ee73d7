/** The one shape in which a component says that something is wrong. */

/**
 * `critical`: something does not work. `warning`: something has failed or is at risk. `advice`:
 * nothing is broken, so it changes no verdict and causes no alert.
 */
export type Severity = 'critical' | 'warning' | 'advice'

/** One kind of finding. Its texts may have placeholders such as `{name}`. */
export interface FindingKind {
  /**
   * `machine`: it is about the machine that reports it, and all members show it after that node's
   * name. `network`: each node finds it by itself. Advice is never sent to other members.
   */
  readonly scope: 'machine' | 'network'
  readonly severity: Severity
  /** What is wrong, without a capital letter or a full stop. */
  readonly message: string
  /** What to do. A value that ends with ". To do: " and a remedy replaces it. */
  readonly fix: string
  /** The placeholder that tells findings of this kind apart, so that each has its own alert. */
  readonly subject?: string
  /**
   * How long it must be reported without a break before it shows.
   * @default 0
   */
  readonly delayMs?: number
  /** The codes of its possible causes. It does not show while this node shows one of them. */
  readonly dependsOn?: readonly string[]
  /**
   * The code in `status` and in alerts, if several kinds share one.
   * @default its key
   */
  readonly code?: string
}

/** Something that is wrong now. */
export interface Finding {
  /** The code of its kind. */
  readonly name: string
  readonly message: string
  readonly fix: string
  readonly subject?: string
  readonly kind: FindingKind
}

type PlaceholdersOf<Text> = Text extends `${string}{${infer Name}}${infer Rest}`
  ? Name | PlaceholdersOf<Rest>
  : never

type NamesOf<Kind extends FindingKind> =
  | PlaceholdersOf<Kind['message'] | Kind['fix']>
  | (Kind extends { readonly subject: infer Name extends string } ? Name : never)

/** For each kind, the function that makes a finding from the values of its placeholders. */
export type Findings<Kinds extends Readonly<Record<string, FindingKind>>> = {
  readonly [Key in keyof Kinds]: { readonly kind: Kinds[Key] } & ((
    ...values: [NamesOf<Kinds[Key]>] extends [never]
      ? []
      : [values: Readonly<Record<NamesOf<Kinds[Key]>, string | number>>]
  ) => Finding)
}

type Values = Readonly<Record<string, string | number>>

const TO_DO = '. To do: '

/** Declares kinds of findings by their codes. The compiler checks the values of each report. */
export function defineFindings<const Kinds extends Readonly<Record<string, FindingKind>>>(
  kinds: Kinds,
): Findings<Kinds> {
  const makers = Object.entries(kinds).map(([key, kind]) => {
    const make = (values: Values = {}): Finding => createFinding(kind.code ?? key, kind, values)
    return [key, Object.assign(make, { kind })]
  })
  // SAFETY: each key has its function, which reads only the placeholders of its kind.
  return Object.fromEntries(makers) as Findings<Kinds>
}

function createFinding(name: string, kind: FindingKind, values: Values): Finding {
  const fill = (text: string, valueOf: (value: string) => string): string =>
    text.replaceAll(/\{(\w+)\}/g, (_, key: string) => valueOf(String(values[key])))
  let remedy: string | undefined
  const message = fill(kind.message, (value) => {
    const at = value.indexOf(TO_DO)
    if (at < 0) return value
    remedy = value.slice(at + TO_DO.length)
    return value.slice(0, at)
  })
  const subject = kind.subject === undefined ? {} : { subject: String(values[kind.subject]) }
  return { name, message, fix: remedy ?? fill(kind.fix, String), ...subject, kind }
}
