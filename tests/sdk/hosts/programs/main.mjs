import { createServer } from "node:http";
import { serve } from "./serve.mjs";

createServer(async (request, response) => {
  response.end(await serve(request.url.split("=")[1]));
}).listen(process.env.PORT, "127.0.0.1");
