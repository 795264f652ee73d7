/**
 * Starts the containers of a booting guest through the engine's API, if that is all that Compose
 * would do. Compose's program alone takes seconds to start under emulation.
 */
import { DEFINITION_LABEL } from './guest-model.ts'
import { type ComposeModel, replicasOf } from '../model/project-source.ts'

/** Groups of services. Those of one group depend only on those of earlier groups. */
export type Waves = readonly (readonly string[])[]

/**
 * Returns undefined unless each service has one container, and waits only for the start of its
 * dependencies.
 */
export function wavesOf({ services }: ComposeModel): Waves | undefined {
  let left = Object.entries(services)
  const isPlain = left.every(
    ([, service]) =>
      replicasOf(service) === 1 &&
      Object.values(service.depends_on ?? {}).every((how) => how.condition === 'service_started'),
  )
  if (!isPlain) return undefined
  const waves: string[][] = []
  while (left.length > 0) {
    const wave = left
      .filter(([, { depends_on = {} }]) => left.every(([name]) => !Object.hasOwn(depends_on, name)))
      .map(([name]) => name)
    if (wave.length === 0) return undefined
    waves.push(wave)
    left = left.filter(([name]) => !wave.includes(name))
  }
  return waves
}

const LABELS = [DEFINITION_LABEL, 'com.docker.compose.service=SERVICE']
const FILTER = encodeURIComponent(JSON.stringify({ label: LABELS })).replace('SERVICE', '$1')

/**
 * Returns shell code that ends the script if all services have started. It starts none unless each
 * has exactly one container. The script goes on after any failure, which Compose then reports.
 *
 * @param waves - for each group, its names as quoted words
 */
export function directStart(waves: readonly string[]): string {
  const finds = waves.map((names, index) => `wave${index}=$(ids_of ${names})`)
  const starts = waves.map((_, index) => `start_all $wave${index}`)
  return `call() { printf '%s HTTP/1.0\\r\\n\\r\\n' "$1" | nc.openbsd -U /run/docker.sock; }
ids_of() {
  while [ $# -gt 0 ]; do
    id=$(call "GET /containers/json?all=1&filters=${FILTER}" | grep -o '{"Id":"[0-9a-f]*","Names"')
    id=\${id#*:?} id=\${id%?,*}
    [ \${#id} = 64 ] && echo "$id" && shift || return
  done
}
start_one() {
  case $(call "POST /containers/$1/start") in 'HTTP/1.'?' '[23]04*) ;; *) return 1 ;; esac
}
start_all() {
  pids= code=0
  for id; do start_one "$id" & pids="$pids $!"; done
  for pid in $pids; do wait "$pid" || code=1; done
  return $code
}
${[...finds, ...starts, 'exit'].join(' &&\n  ')}`
}
