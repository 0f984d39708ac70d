"""The front is the process that receives all requests.

It answers requests for live settings from memory, so that services get them quickly, even while Django or PostgreSQL is
down. It passes other requests on to a web process, so that the registry needs only one address. A follower is a client
that keeps a stream open to hear of new releases. The feed is the thread that reads them from PostgreSQL.
"""
