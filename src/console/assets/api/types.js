// The JSON of the API, as far as the console reads it. Only the type checker loads this file.

/**
 * @typedef {object} Session
 * @property {string} user
 * @property {boolean} root
 * @property {string} tenant
 * @property {string} expires
 * @property {string} csrf_token
 * @property {string[]} admin
 */

/**
 * @typedef {object} AccessKey
 * @property {string} access_key
 * @property {string} user
 * @property {string} state
 * @property {boolean} expired
 * @property {string} created
 * @property {string} name
 * @property {string} description
 * @property {string | null} expires
 * @property {string | null} last_used
 * @property {string | null} policy
 * @property {string[]} inherited_policies
 */

/** @typedef {{ name: string, policy: string, warnings?: string[] }} InlinePolicy */

/**
 * @typedef {object} User
 * @property {string} name
 * @property {string} owner_id
 * @property {string} state
 * @property {string} created
 * @property {string} tenant
 * @property {string | null} identity
 * @property {AccessKey[]} keys
 * @property {string[]} policies
 * @property {string[]} groups
 * @property {"user" | "sso_user" | "role"} kind
 * @property {boolean} needs_policy
 * @property {InlinePolicy[]} inline_policies
 * @property {{ groups: string[], policies: string[] }} [last_sign_in]
 * @property {string} [trust_policy]
 */

/**
 * @typedef {object} Group
 * @property {string} name
 * @property {string} state
 * @property {string} created
 * @property {string[]} members
 * @property {string[]} signed_in_members
 * @property {string[]} policies
 * @property {InlinePolicy[]} inline_policies
 */

/**
 * @typedef {object} Policy
 * @property {string} name
 * @property {string | null} changed
 * @property {string[]} users
 * @property {string[]} groups
 * @property {string[]} [warnings]
 */

/**
 * @typedef {object} ReachScope
 * @property {string[]} actions
 * @property {string[]} can
 * @property {string} [keys]
 * @property {string[]} [except]
 * @property {boolean} conditional
 */

/** @typedef {{ statement?: number, sid?: string, condition?: string }} Statement */

/**
 * @typedef {Statement & {
 *   source: string, policy?: string, groups?: string[], from_sign_in?: boolean,
 *   scopes: ReachScope[] }} ReachRule
 */

/**
 * @typedef {object} ReachPrincipal
 * @property {string} kind
 * @property {string} name
 * @property {string[]} can
 * @property {ReachRule[]} grants
 * @property {ReachRule[]} denials
 * @property {ReachRule[]} limits
 * @property {boolean} approximate
 * @property {(Statement & { effect: string, principals: string[] })[]} [trust]
 * @property {ReachPrincipal[]} [keys]
 * @property {number} [other_keys]
 * @property {string} [key_name]
 * @property {string} [state]
 * @property {string} [expires]
 */

/**
 * @typedef {object} Reach
 * @property {string} owner
 * @property {ReachPrincipal[]} principals
 * @property {string[]} not_checked
 * @property {string[]} [warnings]
 * @property {string | null} next
 */

/** @typedef {{ name: string, created: string }} Tenant */

/** @typedef {"bytes" | "objects" | "requests_per_s" | "bytes_per_s"} Limit */
/** @typedef {Partial<Record<Limit, number>>} Quota */
/** @typedef {"tenant" | "user" | "bucket" | "namespace"} Scope */
/**
 * @typedef {{ name: string, owner?: string, public?: boolean, bytes: number, objects: number,
 *   quota: Quota }} Use
 */
/** @typedef {Record<`${Scope}s`, Use[]> & { counted: boolean }} Usage */

/**
 * @typedef {object} Namespace
 * @property {string} name
 * @property {string} owner
 * @property {string} created
 * @property {number} partitions
 * @property {number} keys
 * @property {number} bytes
 */

/** @typedef {{ key: string, size: number, modified: string, value?: string }} ListedValue */

/**
 * @typedef {object} Change
 * @property {string} change
 * @property {string} key
 * @property {string} time
 * @property {string} [by]
 * @property {string} [means]
 * @property {number} [size]
 */

/**
 * @typedef {object} ClusterNode
 * @property {number} id
 * @property {"joining" | "active" | "draining" | "dead"} state
 * @property {boolean} up
 * @property {string} zone
 * @property {string} [host] Empty: the node has a machine of its own.
 * @property {string} peer
 * @property {string} s3
 * @property {string} api
 * @property {number} replicas
 * @property {number} slots
 * @property {number} [unusable_drives]
 * @property {number} leaders
 * @property {number} bytes
 * @property {number} [free_bytes]
 * @property {number} [total_bytes]
 */

/**
 * @typedef {object} Shard
 * @property {number} shard
 * @property {number | null} leader
 * @property {number[]} voters
 * @property {number[]} holders
 * @property {number} bytes
 */

/** @typedef {{ shard: number, from: number[], to: number[], bytes: number }} Move */

/**
 * @typedef {object} Cluster
 * @property {ClusterNode[]} nodes
 * @property {Shard[]} shards
 * @property {Move[]} moving
 * @property {Move[]} planned
 * @property {number} moves_left
 * @property {number} bytes_left
 * @property {number | null} seconds_left
 * @property {number} replicas
 * @property {number} copies
 * @property {boolean} balance
 * @property {string[]} warnings
 * @property {Coding} [coding] once the cluster has used it
 */

/**
 * @typedef {object} Coding
 * @property {string} scheme
 * @property {number} object_bytes
 * @property {number} stored_bytes
 * @property {number} cost_per_byte
 * @property {number} coded_bodies
 * @property {number} coded_bytes
 * @property {number} backlog_bodies
 * @property {number} backlog_bytes
 * @property {number} degraded_bodies
 * @property {number} unreadable_bodies
 * @property {number} fragments_to_restore
 * @property {number} uncounted_shards
 */

/** @typedef {{ notes: string[], warnings: string[] }} CodingDetails */

/**
 * @typedef {object} Drive
 * @property {string} path
 * @property {string} id
 * @property {boolean} system
 * @property {string} problem
 * @property {string} state
 * @property {number} [free_bytes]
 * @property {number} [total_bytes]
 */

/** @typedef {{ node: number, drives: Drive[], warnings: string[] }} DriveList */

/**
 * @typedef {object} HealthCondition
 * @property {string} id
 * @property {string} severity
 * @property {number[]} nodes
 * @property {string} cause
 * @property {string} effect
 * @property {string} next
 * @property {boolean} not_ready
 */

/**
 * @typedef {object} Site
 * @property {string} role
 * @property {string} [step]
 * @property {boolean} paired
 * @property {string[]} peer
 * @property {string} [as_of]
 * @property {number} [lag_s]
 * @property {number} [waiting_bytes]
 * @property {number} [waiting_changes]
 * @property {number} [feed_room_bytes]
 * @property {number} feed_limit_bytes
 * @property {boolean} feed_overflowed
 */

/**
 * @typedef {object} Remote
 * @property {string} name
 * @property {string} state
 * @property {{ kind: string }} [settings]
 * @property {number} backlog
 * @property {number} backlog_s
 * @property {number} failed
 * @property {string} [error]
 * @property {string} [remedy]
 * @property {{ scanning: boolean }[]} [buckets]
 * @property {{ bodies: number, bytes: number, backlog_bytes: number }} [tier]
 */

/** @typedef {{ remotes: Remote[], complete: boolean }} RemoteList */

/**
 * @typedef {object} Health
 * @property {Site} [site]
 * @property {boolean} healthy
 * @property {HealthCondition[]} conditions
 * @property {{ id: number }[]} nodes
 */

/**
 * @typedef {object} Sample
 * @property {number} time
 * @property {number} requests_per_s
 * @property {number} errors_per_s
 * @property {number} received_bytes_per_s
 * @property {number} sent_bytes_per_s
 * @property {number} mean_latency_ms
 * @property {number} p99_latency_ms
 */

/**
 * @typedef {{ step_s: number, nodes: number[], p99_nodes?: number[], samples: Sample[] }} History
 */

/**
 * @typedef {object} NodeDetails
 * @property {string} version
 * @property {string} engine
 * @property {number} uptime_s
 * @property {number} [cpu_s]
 * @property {number} [cores]
 * @property {number} [memory_bytes]
 * @property {number} [usable_memory_bytes]
 * @property {Drive[]} drives
 */

/**
 * @typedef {object} ClusterEvent
 * @property {string} time
 * @property {string} kind
 * @property {string} severity
 * @property {string} text
 * @property {number[]} nodes
 */

/** @typedef {{ events: ClusterEvent[], missing_nodes: number[] }} EventList */

/**
 * @typedef {object} Replica
 * @property {number} node
 * @property {string} role
 * @property {number} [term]
 * @property {number} [last]
 * @property {number} [commit]
 * @property {number} [applied]
 */

/** @typedef {{ index: number, term: number, kind: string, bytes: number }} Entry */
/** @typedef {{ shard: number, node: number, replicas: Replica[], entries: Entry[] }} ShardLog */

/**
 * @typedef {object} Step
 * @property {string} step
 * @property {number} shard
 * @property {number} attempt
 * @property {number} sent_ms
 * @property {number} answered_ms
 * @property {string} answer
 * @property {number} [entry]
 * @property {string} [transaction]
 * @property {boolean} [commit]
 * @property {boolean} [staged]
 */

/** @typedef {{ committed: boolean, message?: string, steps: Step[] }} Outcome */

/**
 * @typedef {object} OpenTransaction
 * @property {string} id
 * @property {number} shard
 * @property {string} state
 * @property {number} coordinator
 * @property {number} age_s
 * @property {number} [locked_keys]
 */

/**
 * @typedef {object} Wait
 * @property {number} shard
 * @property {string} [namespace]
 * @property {string} [bucket]
 * @property {string} [key]
 * @property {string} [prefix]
 * @property {string[]} held_by
 * @property {number} requests
 * @property {number} longest_s
 */

export {};
