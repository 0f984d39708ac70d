import { serve } from "../serve.mjs";

export default async function Page({ searchParams }) {
  const { action } = await searchParams;
  return <p>{await serve(action)}</p>;
}
