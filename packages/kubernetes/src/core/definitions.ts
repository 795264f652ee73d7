/** The custom resource definitions. */
import { GROUP } from '../constants.ts'
import type { KubernetesObject } from './objects.ts'

const text = { type: 'string' }
const listOf = (items: object, more: object = {}) => ({ type: 'array', items, ...more })
const whole = (minimum: number, more: object = {}) => ({ type: 'integer', minimum, ...more })
const oneOf = (...values: readonly string[]) => ({ type: 'string', enum: values })
const fields = (properties: object, ...required: readonly string[]) => {
  return { type: 'object', properties, required }
}
/** Returns an object schema that preserves unknown fields. */
const open = (properties: object = {}, ...required: readonly string[]) => {
  return { ...fields(properties, ...required), 'x-kubernetes-preserve-unknown-fields': true }
}
const quantity = { 'x-kubernetes-int-or-string': true }

const ENDOMYCETE = fields(
  {
    image: text,
    distributionStrategy: open(
      {
        type: oneOf(
          'custom-sharding',
          'peer-to-peer',
          'master-slave',
          'event-sourcing',
          'standard-kubernetes',
        ),
        shardCount: whole(1),
      },
      'type',
    ),
    serviceSpore: fields({
      enabled: { type: 'boolean' },
      discoveryPorts: listOf(whole(1, { maximum: 65_535 }), { 'x-kubernetes-list-type': 'set' }),
      healthEndpoint: text,
    }),
    deployments: listOf(
      fields(
        {
          name: { ...text, pattern: '^[a-z0-9]([-a-z0-9]*[a-z0-9])?$' },
          replicas: whole(0, { default: 1 }),
          placement: oneOf('anti-affinity', 'distributed', 'one-per-node'),
          image: text,
          template: open({ spec: open({ containers: listOf(open()) }) }),
          volumeClaimTemplates: listOf(open()),
        },
        'name',
      ),
      { 'x-kubernetes-list-type': 'map', 'x-kubernetes-list-map-keys': ['name'] },
    ),
  },
  'deployments',
)

/** The VM manager validates the other fields, as for `mycelium deploy`. */
const ENDOPHYTE = open(
  { vmSpec: open({ cpuCores: whole(1), memorySize: quantity, diskSize: quantity }) },
  'vmSpec',
)

function define(kind: string, shortName: string, spec: object): KubernetesObject {
  const plural = `${kind.toLowerCase()}s`
  const ready = (name: string, field: string) => {
    return { name, type: 'string', jsonPath: `.status.conditions[?(@.type=="Ready")].${field}` }
  }
  const version = {
    name: 'v1',
    served: true,
    storage: true,
    subresources: { status: {} },
    additionalPrinterColumns: [ready('Ready', 'status'), ready('Message', 'message')],
    schema: { openAPIV3Schema: fields({ spec, status: open() }, 'spec') },
  }
  return {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: `${plural}.${GROUP}` },
    spec: {
      group: GROUP,
      scope: 'Namespaced',
      names: { kind, plural, shortNames: [shortName], categories: ['mycelium'] },
      versions: [version],
    },
  }
}

/** The CustomResourceDefinitions of `EndomyceteService` and `EndophyteVM`. */
export const DEFINITIONS: readonly KubernetesObject[] = [
  define('EndomyceteService', 'endomycete', ENDOMYCETE),
  define('EndophyteVM', 'endophyte', ENDOPHYTE),
]
