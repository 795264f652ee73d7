/** The rules by which commands are opened to callers from the network. */

export type Role = 'use' | 'read' | 'operate' | 'admin'
/** The roles, lowest first. Each includes those before it. `use` only opens ports by VPN. */
export const ROLES: readonly Role[] = ['use', 'read', 'operate', 'admin']

/** The namespace of everything that names none. It always exists, and has no quota. */
export const DEFAULT_NAMESPACE = 'default'

/** The project or VM that a command concerns. */
export interface AccessTarget {
  /** The input field that has its name. */
  readonly field: string
  /** True if the command creates it when it is absent, in the input's `namespace`. */
  readonly creates?: boolean
}

/** Who may run a command from the network. */
export interface AccessRule {
  readonly role: Role
  /**
   * Where the caller needs the role: on the network, in the namespace of a target, or anywhere.
   * A command on `self` concerns only the caller's own key, and needs no grant. One on
   * `namespace` acts in the input's `namespace`, and its `lists.by` names a namespace.
   */
  readonly on: 'network' | 'anywhere' | 'self' | 'namespace' | AccessTarget
  /**
   * A list in the result, whose entries name a project or VM in their field `by`. The caller gets
   * only the entries in whose namespace it has the role. The target is then optional. `also` names
   * further lists of the same kind, which a result may lack.
   */
  readonly lists?: {
    readonly field: string
    readonly by: string
    readonly also?: readonly string[]
  }
  /**
   * Names what in a validated input reaches beyond the namespace, such as `mounting a share`. The
   * caller then also needs `admin` on the network.
   */
  readonly beyondNamespace?: (input: never) => string | undefined
}
