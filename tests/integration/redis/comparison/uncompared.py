"""The commands of troupe that are not compared with Redis, each with the reason."""

REASONS = {
    "Redis has no such command": "call dellease getlease hextend client|setinfo",
    "troupe answers that it does not support the command": """
        geoadd geodist geohash geopos georadius georadius_ro georadiusbymember
        georadiusbymember_ro geosearch geosearchstore function fcall fcall_ro module""",
    "a Redis without a cluster refuses the command": """
        asking readonly readwrite cluster|countkeysinslot cluster|getkeysinslot cluster|info
        cluster|keyslot cluster|myid cluster|nodes cluster|shards cluster|slots""",
    "the reply describes the server or its connections": """
        client|id client|info client|list command command|count command|docs command|list
        config|get config|resetstat info latency|histogram latency|history latency|latest
        latency|reset role slowlog|get slowlog|len slowlog|reset pubsub|numpat""",
    "troupe has no debugger for scripts": "script|debug",
    "troupe has keys in the place of users and passwords": "auth",
    "the command ends a connection": "quit client|kill",
    "redis_connection_commands_test.py compares the command":
        "acl|whoami client|reply lastsave memory|stats monitor",
    "redis_sentinel_test.py compares the command with a Sentinel": """
        sentinel|get-master-addr-by-name sentinel|master sentinel|masters sentinel|replicas
        sentinel|sentinels sentinel|slaves""",
}

UNCOMPARED = {name: reason for reason, names in REASONS.items() for name in names.split()}
