asyncapi: 2.6.0
info: {title: Members, version: "1"}
channels:
  members.joined:
    subscribe:
      message:
        name: MemberJoined
        schemaFormat: application/vnd.apache.avro+json;version=1.9.0
        payload:
          type: record
          name: Member
          fields: [{name: fullName, type: string}, {name: email, type: string}, {name: age, type: int}]
        examples:
          - payload: {fullName: Mia Marsh, email: mia@example.com, age: 31}
