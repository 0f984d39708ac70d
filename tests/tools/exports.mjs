// Reads {format: {name: text}} and prints the errors that each format's own library finds.
import { readFileSync } from "node:fs";
import { createRequire } from "node:module";

const require = createRequire(import.meta.url);
const catalog = require("@backstage/catalog-model");
const { HTTP } = require("cloudevents");
const parser = new (require("@asyncapi/parser").Parser)();

const policy = catalog.EntityPolicies.allOf([
  new catalog.SchemaValidEntityPolicy(),
  new catalog.NoForeignRootFieldsEntityPolicy(),
  new catalog.FieldFormatEntityPolicy(),
]);

const checks = {
  async asyncapi(text) {
    const errors = (await parser.validate(text)).filter((diagnostic) => diagnostic.severity === 0);
    if (errors.length)
      throw new Error(errors.map((diagnostic) => `${diagnostic.path.join(".")}: ${diagnostic.message}`).join("; "));
  },
  async backstage(entities) {
    for (const entity of entities) {
      await policy.enforce(entity);
      if (!(await catalog[`${entity.kind.toLowerCase()}EntityV1alpha1Validator`].check(entity)))
        throw new Error("unknown kind");
    }
  },
  async cloudevents(body) {
    for (const event of HTTP.toEvent({ headers: { "content-type": "application/cloudevents-batch+json" }, body }))
      event.validate();
  },
};

const errors = {};
for (const [format, files] of Object.entries(JSON.parse(readFileSync(0, "utf8")))) {
  for (const [name, content] of Object.entries(files)) {
    await checks[format](content).catch((error) => (errors[`${format} ${name}`] = error.message));
  }
}
console.log(JSON.stringify(errors));
