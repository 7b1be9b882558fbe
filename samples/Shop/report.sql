-- What was ordered most, from the tables of 'lattice mirror run shop'.
select item, count(*) as pieces, count(distinct state->>'Customer') as customers
from shop."order", jsonb_array_elements_text(state->'Items') as item
group by item
order by pieces desc, item
limit 10
